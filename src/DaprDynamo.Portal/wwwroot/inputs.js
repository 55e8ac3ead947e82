// The browser's half of BrowserInput.razor: it owns the text and reports it to the server as a change event.
(() => {
    const timers = new WeakMap();
    const report = field => {
        clearTimeout(timers.get(field));
        timers.delete(field);
        field.dispatchEvent(new Event("change", { bubbles: true }));
    };
    const flush = field => timers.has(field) && report(field);
    const setText = (field, text) => {
        field.value = text;
        field.dispatchEvent(new Event("input", { bubbles: true }));
        flush(field);
    };

    document.addEventListener("input", ({ target: field }) => {
        const delay = field.dataset?.reportDelay;
        if (delay === "0") {
            report(field);
        } else if (delay) {
            clearTimeout(timers.get(field));
            timers.set(field, setTimeout(report, Number(delay), field));
        }
    });

    // The server must have the text before the click or the submission that uses it.
    document.addEventListener("focusout", ({ target }) => flush(target), true);
    document.addEventListener("keydown", ({ target, key }) => key === "Enter" && target instanceof HTMLInputElement && flush(target), true);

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

    // An element that was removed before its function is called arrives as null.
    window.daprDynamoInputs = {
        // Compare-and-swap: text that was typed after the server decided wins. Either way the server then learns what the field holds.
        replaceText(field, expected, text) {
            if (!field) return;
            // Browsers normalize line breaks, dates and numbers on assignment.
            const normalized = Object.assign(field.cloneNode(), { value: expected }).value;
            if (field.value === normalized) {
                setText(field, text);
            } else {
                report(field);
            }
        },

        focusUnlessTyping,

        focusHeading() {
            const heading = document.querySelector("h1");
            heading?.setAttribute("tabindex", "-1");
            focusUnlessTyping(heading, true);
        },
    };
})();
