// Applies the user's display choices before the first paint: the theme, or else the system's, and whether times are in UTC.
(() => {
    const dark = matchMedia("(prefers-color-scheme: dark)");
    const chosen = () => document.cookie.match(/(?:^|; )daprdynamo-theme=(light|dark)/)?.[1];
    const apply = () => {
        document.documentElement.dataset.theme = chosen() ?? (dark.matches ? "dark" : "light");
    };

    const store = (name, value) => {
        document.cookie = `${name}=${value}; path=${new URL(document.baseURI).pathname}; max-age=${value ? 31536000 : 0}; samesite=lax`;
    };

    apply();
    dark.addEventListener("change", apply);
    if (/(?:^|; )daprdynamo-zone=utc/.test(document.cookie)) document.documentElement.dataset.timeZone = "UTC";
    document.addEventListener("click", event => {
        const choice = event.target instanceof Element && event.target.closest("[data-theme-choice], [data-zone-choice]")?.dataset;
        if (choice?.themeChoice) {
            store("daprdynamo-theme", choice.themeChoice === "system" ? "" : choice.themeChoice);
            apply();
        } else if (choice?.zoneChoice) {
            // The server formats most times, and learns the zone when the page loads.
            store("daprdynamo-zone", choice.zoneChoice === "utc" ? "utc" : "");
            location.reload();
        }
    }, true);
})();
