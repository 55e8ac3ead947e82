namespace DaprDynamo.SettingsApp;

/// <summary>The options in the section <c>Checkout</c>.</summary>
public sealed class CheckoutOptions
{
    public int MaxItems { get; set; }
}
