using DaprDynamo.HttpApi.Docs;
using DaprDynamo.Portal.Access;
using Scalar.AspNetCore;

namespace DaprDynamo.Portal.Components.Pages.Api;

/// <summary>Maps the interactive API reference (Scalar), with the portal's styling and a link back to the portal.</summary>
internal static class DocsPage
{
    private const string ThemeCookie = "daprdynamo-theme";

    // With Scalar's transitions, opening "Test Request" spends a second in style recalculation, instead of a quarter.
    private const string Css = """
        *, ::before, ::after { transition: none !important; }
        :root { --scalar-font: Inter, system-ui, sans-serif; --scalar-font-code: "JetBrains Mono", monospace; }
        .back { display: block; padding: 12px 24px; font: 550 14px/1.5 var(--scalar-font); text-decoration: none;
            color: var(--scalar-color-1); background: var(--scalar-background-1);
            border-bottom: 1px solid var(--scalar-border-color); }
        .light-mode { --scalar-color-accent: #3451d1; --scalar-background-1: #ffffff; --scalar-background-2: #f5f6f9; }
        .dark-mode { --scalar-color-accent: #97a9ff; --scalar-background-1: #191d25; --scalar-background-2: #232935; }
        """;

    internal static void MapDocs(this IEndpointRouteBuilder routes) => routes.MapApiDocs(static (options, context) =>
    {
        var fontUrl = $"{context.Request.PathBase}/fonts/inter.woff2";
        options.WithTitle("API · DaprDynamo").WithCustomCss(Css)
            .AddHeadContent($$"""<style>@font-face { font-family: Inter; src: url("{{fontUrl}}"); font-weight: 100 900; }</style>""")
            .AddHeaderContent($"""<a class="back" href="{context.Request.PathBase}/api">← Back to the portal</a>""");

        // Use the theme that the user chose in the portal. Without a choice, Scalar follows the system theme.
        switch (context.Request.Cookies[ThemeCookie])
        {
            case "dark":
                options.ForceDarkMode();
                break;
            case "light":
                options.ForceLightMode();
                break;
        }

    }).RequireAuthorization(Policies.ViewPolicy);
}
