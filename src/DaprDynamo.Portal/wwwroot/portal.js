// Explains why a page stays inactive: Blazor reports a circuit that cannot be opened only on the console. See ConnectionCheck.cs.
(() => {
    const notice = document.getElementById("connection-notice");
    const checkDelaysMs = [2000, 8000];
    const probeTimeoutMs = 30000;
    // A load balancer without sticky sessions may route one probe to the right portal by chance.
    const probes = 4;

    const isWaiting = () => document.querySelector("main[data-live=false]") !== null;
    const isSignIn = document.querySelector("[data-signs-in]") !== null;
    const show = cause => {
        notice.hidden = !isSignIn && !isWaiting();
        for (const text of notice.querySelectorAll("[data-cause]")) {
            text.hidden = text.dataset.cause !== cause;
        }
    };

    // Returns null if the probes find no fault.
    const findCause = async () => {
        if (!window.Blazor) return "script";
        for (let sent = 0; sent < probes; sent++) {
            const request = { method: "POST", signal: AbortSignal.timeout(probeTimeoutMs) };
            const response = await fetch(notice.dataset.check, request).catch(() => null);
            if (response?.status === 403) return "host";
            if (response?.status === 409) return "instance";
            if (response?.status !== 204) return "unreachable";
        }

        return null;
    };

    const watch = async () => {
        for (const delay of checkDelaysMs) {
            await new Promise(resolve => setTimeout(resolve, delay));
            if (!isWaiting()) return;
            const cause = await findCause();
            if (cause) return show(cause);
        }

        show("unknown");
    };

    if (isWaiting()) {
        // A slow connection may still open. Blazor then replaces the children of the body.
        new MutationObserver(() => notice.hidden ||= !isWaiting()).observe(document.body, { childList: true });
        watch();
    } else if (isSignIn) {
        // This page has no circuit, but the same two faults make every sign-in fail.
        findCause().then(cause => ["host", "instance"].includes(cause) && show(cause));
    }
})();

// Retry often and almost indefinitely, so that pages reconnect soon after the portal is back.
Blazor.start({
    // Turn off enhanced navigation. A circuit that is still starting misses it, and then renders the previous page under the new URL.
    ssr: { disableDomPreservation: true },
    circuit: {
        reconnectionOptions: { maxRetries: 10000, retryIntervalMilliseconds: attempt => Math.min(250 * 2 ** attempt, 2000) },
    },
});

// A restarted portal has lost the circuit, so reload as soon as it responds. The URL preserves filters and selections.
const reconnect = document.getElementById("components-reconnect-modal");
reconnect?.addEventListener("components-reconnect-state-changed", async event => {
    if (["failed", "rejected", "resume-failed"].includes(event.detail.state)) {
        while (!await fetch(location.href, { method: "HEAD" }).then(response => response.status < 500, () => false)) {
            await new Promise(done => setTimeout(done, 1000));
        }

        location.reload();
    }
});

// The portal closes the connection when the sign-in ends. Reloading then leads to the sign-in page, unless this page is already on its way.
let isLeaving = false;
document.addEventListener("submit", event => {
    isLeaving ||= event.target.matches("[action='sign-out']");
});
reconnect?.addEventListener("components-reconnect-state-changed", async event => {
    if (event.detail.state === "retrying") {
        const isSignedOut = await fetch("_blazor/initializers", { redirect: "manual" })
            .then(response => response.status === 401 || response.type === "opaqueredirect", () => false);
        if (isSignedOut && !isLeaving) {
            isLeaving = true;
            location.reload();
        }
    }
});

// Ctrl-K or Cmd-K opens the search dialog without a round trip, so that the following keystrokes go into it.
let searchText = null;
const openSearch = text => {
    const dialog = document.querySelector("[data-search]");
    if (dialog && !dialog.open) {
        const field = dialog.querySelector("input");
        searchText = field.value = text;
        dialog.showModal();
        field.focus();
        field.dispatchEvent(new Event("input", { bubbles: true }));
    }
};
const closeSearch = () => {
    searchText = null;
    document.querySelector("[data-search]")?.close();
};
document.addEventListener("keydown", event => {
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "k") {
        event.preventDefault();
        openSearch("");
    } else if (searchText !== null && ["ArrowUp", "ArrowDown"].includes(event.key)) {
        // The arrow keys select a result, and must not move the caret.
        event.preventDefault();
    }
});
document.addEventListener("click", event => {
    if (event.target instanceof Element) {
        if (event.target.closest("[data-opens-search]")) {
            openSearch("");
        } else if (event.target.matches("[data-search]") || event.target.closest("[data-search] a")) {
            closeSearch();
        }
    }
});
document.addEventListener("input", event => {
    searchText = event.target.closest("[data-search]") ? event.target.value : searchText;
});
document.addEventListener("close", event => {
    searchText = event.target.matches("[data-search]") ? null : searchText;
}, true);

// Blazor replaces the prerendered elements when the page becomes interactive. Reopen an active search in the new dialog.
new MutationObserver(() => searchText !== null && openSearch(searchText)).observe(document.body, { childList: true });

// Copies text and confirms it. Browsers offer navigator.clipboard only on HTTPS and localhost, so there are two fallbacks.
(() => {
    const confirmationMs = 3000;
    let confirmationTimer;

    const copyWithApi = text => navigator.clipboard?.writeText(text).then(() => true, () => false) ?? false;

    // Works on plain HTTP for a few seconds after a click. Safari needs a selection; the listener supplies the exact text.
    const copyWithCommand = text => {
        let isCopied = false;
        const supply = event => {
            event.clipboardData.setData("text/plain", text);
            event.preventDefault();
            isCopied = true;
        };
        const selected = Object.assign(document.createElement("span"), { className: "visually-hidden", textContent: "." });
        document.body.append(selected);
        getSelection().selectAllChildren(selected);
        document.addEventListener("copy", supply);
        try {
            return document.execCommand("copy") && isCopied;
        } catch {
            return false;
        } finally {
            document.removeEventListener("copy", supply);
            selected.remove();
        }
    };

    const offerManualCopy = text => {
        const dialog = document.getElementById("manual-copy");
        const field = dialog.querySelector("textarea");
        field.value = text;
        dialog.showModal();
        field.select();
    };

    const copy = async text => {
        const status = document.getElementById("copy-status");
        clearTimeout(confirmationTimer);
        status.textContent = "";
        if (await copyWithApi(text) || copyWithCommand(text)) {
            status.textContent = "Copied to the clipboard";
            confirmationTimer = setTimeout(() => status.textContent = "", confirmationMs);
        } else {
            offerManualCopy(text);
        }
    };

    // data-copies holds the ID of the element whose text is copied; data-copies-text holds the text itself.
    document.addEventListener("click", ({ target }) => {
        const button = target.closest?.("[data-copies], [data-copies-text]");
        if (button) {
            copy(button.dataset.copiesText ?? document.getElementById(button.dataset.copies).textContent);
        }
    });

    window.daprDynamoClipboard = { copy };
})();

// Escape closes the details pane. Whenever the pane closes, the focus returns to the row that opened it.
document.addEventListener("keydown", event => {
    if (event.key === "Escape" && !event.defaultPrevented && !document.querySelector(".mud-popover-open, .mud-dialog, dialog[open]")) {
        document.querySelector("[data-closes-pane]")?.click();
    }
});
document.addEventListener("click", event => {
    if (event.target instanceof Element && event.target.closest("[data-closes-pane]")) {
        document.querySelector("main [aria-current=true]")?.focus();
    }
}, true);

// Functions that components call. An element argument is null if it was removed before the call arrived.
window.daprDynamo = {
    closeSearch,

    // Reports the tab's visibility, so that the server does not render hidden pages.
    watchVisibility(page) {
        // A report is lost while the connection is down, as it is when a laptop wakes up. So report again after reconnecting.
        const report = () => page.invokeMethodAsync("ChangeAsync", !document.hidden).catch(() => {});
        document.addEventListener("visibilitychange", report);
        reconnect?.addEventListener("components-reconnect-state-changed", ({ detail }) => detail.state === "hide" && report());
        if (document.hidden) report();
    },

    // Returns the UTC offsets of the browser's time zone, from a year ago until the latest possible expiry of a value.
    timeZonePeriods() {
        if (document.documentElement.dataset.timeZone === "UTC") return [{ fromUnixMs: 0, offsetMinutes: 0 }];

        const minute = 60_000;
        const week = 7 * 24 * 60 * minute;
        const offsetAt = unixMs => -Math.round(new Date(unixMs).getTimezoneOffset());
        const start = Math.floor(Date.now() / minute) * minute - 53 * week;
        const periods = [{ fromUnixMs: start, offsetMinutes: offsetAt(start) }];
        for (let from = start; from < start + 12 * 53 * week; from += week) {
            if (offsetAt(from) === offsetAt(from + week)) continue;

            // The offset changes during this week. Find the minute by binary search.
            let before = from;
            let after = from + week;
            while (after - before > minute) {
                const middle = before + Math.floor((after - before) / minute / 2) * minute;
                if (offsetAt(middle) === offsetAt(from)) before = middle;
                else after = middle;
            }

            periods.push({ fromUnixMs: after, offsetMinutes: offsetAt(after) });
        }

        return periods;
    },

    // Downloads a text as a file.
    save(name, text) {
        const link = Object.assign(document.createElement("a"), { download: name, href: URL.createObjectURL(new Blob([text])) });
        link.click();
        URL.revokeObjectURL(link.href);
    },

    // Reports whether the user is reading a live list, so that the server can freeze it. That is the case while the pointer or focus is in
    // the list or the controls above it, or the list is scrolled. It is always the case on touch screens, which have no hover.
    watchReading(list, page) {
        if (!list) return;
        const touchScreen = matchMedia("(hover: none), (max-width: 639.98px)");
        const region = list.parentElement;
        let reported;
        const report = () => {
            const focused = document.activeElement;
            const isReading = touchScreen.matches || region.matches(":hover") || (focused !== list && region.contains(focused))
                || list.scrollTop > 0;
            if (isReading !== reported) {
                reported = isReading;
                page.invokeMethodAsync("SetReadingAsync", isReading)
                    .catch(() => touchScreen.removeEventListener("change", report));
            }
        };
        for (const change of ["mouseenter", "mouseleave", "focusin", "focusout"]) {
            // Defer the check, because document.activeElement is not yet updated during focusout.
            region.addEventListener(change, () => setTimeout(report));
        }

        // A click opens the link that was under the pointer on pointerdown, even if the list has been updated since.
        let pressed;
        list.addEventListener("pointerdown", ({ target, clientX, clientY }) =>
            pressed = { href: target.closest("a")?.href, clientX, clientY });
        list.addEventListener("click", event => {
            const isPlain = event.detail > 0 && !event.ctrlKey && !event.metaKey && !event.shiftKey;
            const isStationary = pressed && Math.hypot(event.clientX - pressed.clientX, event.clientY - pressed.clientY) < 10;
            if (isPlain && isStationary && pressed.href && event.target.closest("a")?.href !== pressed.href) {
                event.preventDefault();
                event.stopPropagation();
                Blazor.navigateTo(pressed.href);
            }
        }, true);

        list.addEventListener("scroll", report, { passive: true });
        touchScreen.addEventListener("change", report);
        report();
    },

    // Scrolls the selected row into view.
    revealCurrent(list) {
        list?.querySelector("[aria-current=true]")?.scrollIntoView({ block: "nearest" });
    },

    // Also focuses the list, because the clicked button is about to be removed and the focus would be lost.
    scrollToTop(list) {
        if (!list) return;
        list.scrollTop = 0;
        list.focus({ preventScroll: true });
    },
};
