namespace DaprDynamo.HttpApi.Requests;

/// <summary>Marks endpoints that log their own errors, so that request logging does not report a rejected request a second time.</summary>
public sealed class SuppressRejectionLogMetadata;
