// The browser side of the keys page; see KeyScript.cs. An element argument is null if it was removed before the call arrived.

// Drafts are kept in session storage, so that they survive a page reload and a portal restart.
const storageKeyOf = key => `daprdynamo-draft:${key}`;

export const readDraft = key => JSON.parse(sessionStorage.getItem(storageKeyOf(key)));

// Listen on the document: a listener that is attached after the editor appears could miss the first keystrokes.
const openEditor = () => document.querySelector(".editor[data-key]");
// The draft that was typed last, until it is written to session storage.
let unstored = null;

const storeDraft = () => {
    if (!unstored) return;
    const { key, draft } = unstored;
    unstored = null;
    try {
        sessionStorage.setItem(storageKeyOf(key), JSON.stringify(draft));
    } catch {
        // Session storage is full, so the draft is not saved. Only the prompt before leaving protects it.
    }
};

export function forgetDraft(key) {
    if (unstored?.key === key) unstored = null;
    sessionStorage.removeItem(storageKeyOf(key));
}

let storeTimer;
document.addEventListener("input", ({ target }) => {
    const editor = target.closest?.(".editor[data-key]");
    if (!editor) return;
    const ttl = editor.querySelector("[data-ttl]");
    const draft = {
        base: editor.dataset.base,
        text: editor.querySelector("textarea").value,
        // Typing a TTL selects its option, but the server renders that only later.
        expiryMode: target === ttl ? "After" : editor.querySelector("[type=radio]:checked")?.value,
        ttl: ttl.value,
    };
    unstored = { key: editor.dataset.key, draft };
    clearTimeout(storeTimer);
    storeTimer = setTimeout(storeDraft, 200);
});

let saveTimer;
const clickSave = (editor, retries) => {
    const button = editor.querySelector("[data-saves]");
    if (button && !button.disabled) button.click();
    else if (retries > 0 && editor.isConnected) saveTimer = setTimeout(clickSave, 100, editor, retries - 1);
};
// Ctrl-S applies to what the editor held at that moment. Otherwise, it would save half-typed text as soon as that became valid JSON.
for (const type of ["input", "click"]) document.addEventListener(type, () => clearTimeout(saveTimer), true);
document.addEventListener("keydown", event => {
    const editor = openEditor();
    if (editor && (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "s") {
        event.preventDefault();
        // Holding the keys must not confirm the review, and an open dialog blocks the editor.
        if (event.repeat || document.querySelector(".portal-dialog")) return;
        clearTimeout(saveTimer);
        // Report the latest text first. clickSave() then retries until the server has validated it and enabled the button.
        editor.querySelector("textarea")?.dispatchEvent(new Event("change", { bubbles: true }));
        clickSave(editor, 100);
    }
});

addEventListener("beforeunload", event => {
    const pane = document.querySelector(".key-pane[data-edited-key]");
    if (!pane) return;
    storeDraft();
    const isStored = sessionStorage.getItem(storageKeyOf(pane.dataset.editedKey)) !== null;
    const isDisconnected = document.getElementById("components-reconnect-modal")
        ?.matches("[class*=components-reconnect-]:not(.components-reconnect-hide)");
    // Do not prompt for a stored draft while disconnected: the page then reloads automatically and restores it.
    if (isStored ? !isDisconnected : pane.hasAttribute("data-unsaved")) event.preventDefault();
});

// Edit, Review, Save and Delete remove or disable the control that has the focus. Move the focus to the control that the new view marks
// with data-takes-focus, so that a keyboard user does not start again at the top of the page. Safari does not focus a clicked button.
let lastControl = null;
for (const type of ["focusin", "click"]) {
    document.addEventListener(type, ({ target }) => {
        if (target instanceof Element && !target.closest(".mud-dialog-container, .mud-snackbar")) {
            lastControl = target.closest(".key-pane :is(button, a, input, textarea, [tabindex])");
        }
    }, true);
}
new MutationObserver(() => {
    const pane = document.querySelector(".key-pane");
    if (!pane || !lastControl || document.activeElement !== document.body || document.querySelector(".portal-dialog")) return;
    const successor = pane.querySelector("[data-takes-focus]:not(:disabled)") ?? pane.querySelector("h2");
    (lastControl.isConnected ? lastControl : successor).focus({ preventScroll: true });
}).observe(document.body, { subtree: true, childList: true, attributeFilter: ["disabled"] });

export function goToLine(field, line) {
    if (!field) return;
    const lines = field.value.split("\n");
    const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    field.focus();
    field.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
    field.scrollTop = (line - 4) * parseFloat(getComputedStyle(field).lineHeight);
}

// Scroll anchoring: when rows are inserted above the visible ones, scroll by the same distance before the next paint. At the very top of
// the list, new rows push the others down instead.
export function anchorScroll(list) {
    const scroller = list?.querySelector(".mud-table-container");
    if (!scroller) return;
    let anchor;
    const offsetOf = row => row.getBoundingClientRect().top + scroller.scrollTop;
    const rows = () => [...scroller.querySelectorAll("[data-row]")];
    const updateAnchor = () => {
        const top = scroller.getBoundingClientRect().top + 36;
        const row = scroller.scrollTop > 0 && rows().find(each => each.getBoundingClientRect().top >= top);
        anchor = row ? { name: row.dataset.row, at: offsetOf(row) } : null;
    };

    scroller.addEventListener("scroll", updateAnchor, { passive: true });
    new MutationObserver(() => {
        const row = anchor && rows().find(each => each.dataset.row === anchor.name);
        const moved = row ? offsetOf(row) - anchor.at : 0;
        if (Math.abs(moved) > 1) {
            scroller.scrollTop += moved;
            updateAnchor();
        }
    }).observe(scroller, { subtree: true, childList: true, attributes: true, attributeFilter: ["data-row"] });
}

// On a phone, the key pane hides the list and the focused link in it, so move the focus to the key's heading.
export function showHeading(heading) {
    const list = document.querySelector(".key-list");
    if (heading && list && getComputedStyle(list).visibility === "hidden") {
        scrollTo(0, 0);
        daprDynamoInputs.focusUnlessTyping(heading, true);
    }
}

export const copy = text => daprDynamoClipboard.copy(text);

export const saveUrl = href => Object.assign(document.createElement("a"), { download: "", href }).click();

export function clearFileInput(input) {
    if (input) input.value = "";
}

// The generic media type makes the browser save the bytes, whatever they contain.
export function download(fileName, bytes) {
    const href = URL.createObjectURL(new Blob([bytes], { type: "application/octet-stream" }));
    Object.assign(document.createElement("a"), { download: fileName, href }).click();
    URL.revokeObjectURL(href);
}
