// The browser's half of BrowserInput.razor: it owns the text and reports it to the server as a change event.
(() => {
    const timers = new WeakMap();
    // The fields whose text came from the user, not from the server.
    const edited = new WeakSet();
    const roundTripTimeoutMs = 5000;
    // Resolves once the server has responded to the latest report; null if it already has.
    let pendingResponse = null;

    const trackResponse = () => {
        const response = DotNet.invokeMethodAsync("DaprDynamo.Portal", "CompleteRoundTrip").catch(() => {});
        const timeout = new Promise(resolve => setTimeout(resolve, roundTripTimeoutMs));
        const tracked = pendingResponse = Promise.race([response, timeout]).then(() => {
            if (pendingResponse === tracked) pendingResponse = null;
        });
    };
    const report = field => {
        clearTimeout(timers.get(field));
        timers.delete(field);
        field.dispatchEvent(new Event("change", { bubbles: true }));
        trackResponse();
    };
    const flush = field => timers.has(field) && report(field);

    // Chromium keeps the undo history when a script sets the value, and Ctrl-Z then mixes both texts. Removing the element discards it.
    const discardUndoHistory = field => {
        const { parentNode, nextSibling, scrollTop } = field;
        const hasFocus = document.activeElement === field;
        parentNode.insertBefore(field, nextSibling);
        field.scrollTop = scrollTop;
        if (hasFocus) field.focus({ preventScroll: true });
    };
    const setText = (field, text) => {
        field.value = text;
        if (field instanceof HTMLTextAreaElement) discardUndoHistory(field);
        field.dispatchEvent(new Event("input", { bubbles: true }));
        flush(field);
    };

    document.addEventListener("input", ({ target: field }) => {
        const delay = field.dataset?.reportDelay;
        edited.add(field);
        if (delay === "0") {
            report(field);
        } else if (delay) {
            clearTimeout(timers.get(field));
            timers.set(field, setTimeout(report, Number(delay), field));
        }
    });

    // A report holds the text twice, as JSON. Above PortalHost.MaxPageMessageSizeBytes, the server closes the connection, and the report
    // that follows each reconnect would close it again. So a field refuses to grow that large, and never reports such a text.
    const maxTextSizeBytes = 4_000_000;
    const maxBytesPerCharacter = 6;
    const refuseIfTooLarge = (event, text) => {
        if (text.length * maxBytesPerCharacter <= maxTextSizeBytes || new Blob([JSON.stringify(text)]).size <= maxTextSizeBytes) return;
        event.preventDefault();
        event.stopImmediatePropagation();
        event.target.setCustomValidity("The text was not accepted, because it exceeds 4 MB. A value can have 1 MiB.");
        event.target.reportValidity();
    };
    const onField = (type, listener) => addEventListener(type, event => event.target.dataset?.reportDelay && listener(event), true);
    // The message must not block the submission of the text that the field has kept.
    for (const type of ["beforeinput", "keydown", "focusout"]) onField(type, ({ target }) => target.setCustomValidity(""));
    onField("beforeinput", event => {
        const { value, selectionStart, selectionEnd } = event.target;
        if (event.data) refuseIfTooLarge(event, value.slice(0, selectionStart) + event.data + value.slice(selectionEnd));
    });
    onField("change", event => refuseIfTooLarge(event, event.target.value));

    // The server must have the text before the click or the submission that uses it.
    document.addEventListener("focusout", ({ target }) => flush(target), true);
    document.addEventListener("keydown", ({ target, key }) => key === "Enter" && target instanceof HTMLInputElement && flush(target), true);

    // The server responds to a filter's text by replacing the URL, which would undo a navigation made in the meantime. So links wait.
    document.addEventListener("click", event => {
        const link = event.target.closest?.("a[href]:not([target], [download])");
        const isPlain = !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey;
        if (pendingResponse && link && isPlain) {
            const { href } = link;
            event.preventDefault();
            pendingResponse.then(() => Blazor.navigateTo(href));
        }
    }, true);

    // Blazor drops the events of a broken connection. Without a new report, the server would save an older text than the page shows.
    document.addEventListener("components-reconnect-state-changed", ({ detail }) => {
        if (detail.state === "hide") {
            [...document.querySelectorAll("[data-report-delay]")].filter(field => edited.has(field)).forEach(report);
        }
    }, true);

    document.addEventListener("click", ({ target }) => {
        const field = document.getElementById(target.closest?.("[data-clears]")?.dataset.clears ?? "");
        if (field && !field.disabled) {
            field.focus();
            setText(field, "");
        }
    });

    // The server's call arrives a round trip after the element, when the user may be typing.
    const focusUnlessTyping = (element, preventScroll) => {
        const focused = document.activeElement;
        const isTyping = focused?.matches("input, textarea") && (element?.closest("[role=dialog]") ?? document).contains(focused);
        if (!isTyping) {
            element?.focus({ preventScroll });
        }
    };

    // The browser's half of PortalDialog.razor. Escape closes an open menu or native dialog first.
    const dialogFields = ".portal-dialog [data-report-delay]:enabled";
    let lastDialogField = null;
    let dialogOpener = null;
    document.addEventListener("focusin", ({ target }) => {
        if (target.matches?.(dialogFields)) lastDialogField = target;
        else if (!target.closest?.(".mud-dialog-container")) dialogOpener = target;
    });

    const questionOf = dialog => dialog.querySelector("[data-takes-focus]");
    const focusIn = dialog => {
        const question = questionOf(dialog);
        const field = dialog.contains(lastDialogField) ? lastDialogField : dialog.querySelector(dialogFields);
        if (question) question.focus();
        else focusUnlessTyping(field ?? dialog.querySelector("[data-dismisses]"));
    };

    // The focus follows the page and not the server's calls, which can overtake a render that waits for a slow browser.
    const manageFocus = dialog => {
        let question = questionOf(dialog);
        const observer = new MutationObserver(() => {
            if (!dialog.isConnected) {
                observer.disconnect();
                // MudBlazor records the focus that it restores a round trip after the dialog appears. By then, it can be in the dialog.
                if (document.activeElement === document.body) dialogOpener?.focus({ preventScroll: true });
            } else if (question !== questionOf(dialog)) {
                question = questionOf(dialog);
                focusIn(dialog);
            }
        });
        observer.observe(document.body, { subtree: true, childList: true });
        focusIn(dialog);
    };
    document.addEventListener("keydown", event => {
        const dialog = [...document.querySelectorAll(".portal-dialog")].at(-1);
        if (event.key === "Escape" && dialog && !event.isComposing && !document.querySelector(".mud-popover-open, dialog[open]")) {
            event.preventDefault();
            // The server must have the text before it decides whether to ask.
            flush(event.target);
            dialog.querySelector("[data-dismisses]")?.click();
        }
    }, true);
    addEventListener("beforeunload", event => {
        if ([...document.querySelectorAll(dialogFields)].some(field => edited.has(field) && field.value !== "")) event.preventDefault();
    });

    // An element that was removed before its function is called arrives as null.
    window.daprDynamoInputs = {
        // Compare-and-swap: text that was typed after the server decided wins. Either way the server then learns what the field holds.
        replaceText(field, expected, text) {
            if (!field) return;
            // Browsers normalize line breaks, dates and numbers on assignment.
            const normalized = Object.assign(field.cloneNode(), { value: expected }).value;
            if (field.value === normalized) {
                setText(field, text);
                edited.delete(field);
            } else {
                report(field);
            }
        },

        focusUnlessTyping,

        manageDialogFocus(element) {
            const dialog = element?.closest(".portal-dialog");
            if (dialog) manageFocus(dialog);
        },

        focusHeading(isFirstPage) {
            // On the first page, a focused control is the user's choice. On later ones, it is the link that led there.
            if (isFirstPage && document.activeElement !== document.body) return;
            const heading = document.querySelector("h1");
            heading?.setAttribute("tabindex", "-1");
            focusUnlessTyping(heading, true);
        },
    };
})();
