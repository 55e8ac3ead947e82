using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Validates options by their data annotations. Each error names the configuration key of the invalid setting.</summary>
internal sealed class AnnotationValidation<T>(string section) : IValidateOptions<T>
    where T : class
{
    public ValidateOptionsResult Validate(string? name, T options)
    {
        var failures = FindFailures(section, options).ToList();
        return failures.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(failures);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = SettingShape.MembersAreKept)]
    private static IEnumerable<string> FindFailures(string section, object options)
    {
        var results = new List<ValidationResult>();
        Validator.TryValidateObject(options, new ValidationContext(options), results, validateAllProperties: true);
        var inSubsections = SettingShape.SettingsOf(options.GetType()).Where(static setting => SettingShape.IsSection(setting.PropertyType))
            .SelectMany(setting => FindFailures($"{section}:{setting.Name}", setting.GetValue(options)!));
        return inSubsections.Concat(results.Select(result =>
        {
            var keys = string.Join(", ", result.MemberNames.Select(member => $"'{section}:{member}'"));
            return $"{keys}: {result.ErrorMessage?.TrimEnd('.')}";
        }));
    }
}
