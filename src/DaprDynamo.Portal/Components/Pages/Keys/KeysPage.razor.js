// What the page of keys needs of the browser itself. An element that went with its page before its function is called arrives as null.

// An edit that was not saved outlives a reload of the page, and so a restart of the portal.
const nameOf = key => `daprdynamo-draft:${key}`;

export const readDraft = key => JSON.parse(sessionStorage.getItem(nameOf(key)));
export const forgetDraft = key => sessionStorage.removeItem(nameOf(key));

// Listened to from the start: who types at once must not be ahead of a listener that comes with the editor.
const openEditor = () => document.querySelector(".editor[data-key]");
let pause;

document.addEventListener("input", ({ target }) => {
    const editor = target.closest?.(".editor[data-key]");
    if (editor) {
        clearTimeout(pause);
        pause = setTimeout(() => {
            if (!editor.isConnected) return;
            try {
                sessionStorage.setItem(nameOf(editor.dataset.key), JSON.stringify({ base: editor.dataset.base, text: target.value }));
            } catch {
                // No room for it: the question at leaving is all there is.
            }
        }, 200);
    }
});

const press = (editor, tries) => {
    const button = editor.querySelector("[data-saves]");
    if (button && !button.disabled) button.click();
    else if (tries > 0 && editor.isConnected) setTimeout(press, 100, editor, tries - 1);
};
document.addEventListener("keydown", event => {
    const editor = openEditor();
    if (editor && (event.ctrlKey || event.metaKey) && event.key.toLowerCase() === "s") {
        event.preventDefault();
        // What was written last is told first; the button is there for it once the portal has found it to be JSON.
        editor.querySelector("textarea")?.dispatchEvent(new Event("change", { bubbles: true }));
        press(editor, 100);
    }
});

addEventListener("beforeunload", event => {
    // A page that has lost the portal loads itself anew, and finds the edit again.
    const editor = openEditor();
    const isLost = document.getElementById("components-reconnect-modal")?.matches("[class*=components-reconnect-]:not(.components-reconnect-hide)");
    if (editor && !isLost && sessionStorage.getItem(nameOf(editor.dataset.key)) !== null) event.preventDefault();
});

export function goToLine(field, line) {
    if (!field) return;
    const lines = field.value.split("\n");
    const start = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, 0);
    field.focus();
    field.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
    field.scrollTop = (line - 4) * parseFloat(getComputedStyle(field).lineHeight);
}

// Rows that come in above those looked at push them down: the list scrolls by as much before anybody sees it. At its very top it lets them in.
export function keepPlace(list) {
    const scroller = list?.querySelector(".mud-table-container");
    if (!scroller) return;
    let place;
    const placeOf = row => row.getBoundingClientRect().top + scroller.scrollTop;
    const rows = () => [...scroller.querySelectorAll("[data-row]")];
    const remember = () => {
        const top = scroller.getBoundingClientRect().top + 36;
        const row = scroller.scrollTop > 0 && rows().find(each => each.getBoundingClientRect().top >= top);
        place = row ? { name: row.dataset.row, at: placeOf(row) } : null;
    };

    scroller.addEventListener("scroll", remember, { passive: true });
    new MutationObserver(() => {
        const row = place && rows().find(each => each.dataset.row === place.name);
        const moved = row ? placeOf(row) - place.at : 0;
        if (Math.abs(moved) > 1) {
            scroller.scrollTop += moved;
            remember();
        }
    }).observe(scroller, { subtree: true, childList: true, attributes: true, attributeFilter: ["data-row"] });
}

// On a phone the key has taken the place of the list, and of what had the focus.
export function showHeading(heading) {
    const list = document.querySelector(".key-list");
    if (heading && list && getComputedStyle(list).visibility === "hidden") {
        scrollTo(0, 0);
        daprDynamoInputs.focusUnlessTyping(heading, true);
    }
}

export const copy = text => daprDynamoClipboard.copy(text);
