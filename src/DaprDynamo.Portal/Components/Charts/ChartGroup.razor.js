// The crosshair that all charts of a group share. It runs entirely in the browser, so pointer movements cause no round trips.

/** Handles mouse, touch and keyboard input for the charts inside an element. */
export function attach(group) {
    if (!group) return; // The group was removed while this script was loading.

    let index = null; // The time step under the crosshair.
    let dragStart = null; // The time step at which a drag started.

    const number = name => Number(group.dataset[name]);
    const timeOf = step => number("start") + step * number("step");
    const plotOf = event => event.target instanceof Element ? event.target.closest("[role=slider]") : null;
    const percentOf = step => `${100 * step / Math.max(1, number("count") - 1)}%`;

    const stepAt = (event, plot) => {
        const { left, width } = plot.getBoundingClientRect();
        return Math.round(Math.min(1, Math.max(0, (event.clientX - left) / width)) * (number("count") - 1));
    };

    // Formats a step's start in the page's time zone, with the same rules as TimeAxis.Format.
    const formatTime = step => {
        const { timeZone } = document.documentElement.dataset;
        const offsetOf = someStep => timeZone ? 0 : new Date(timeOf(someStep)).getTimezoneOffset();
        const date = number("count") * number("step") > 12 * 3_600_000 ? { month: "short", day: "numeric" } : {};
        const offset = offsetOf(0) === offsetOf(number("count")) ? {} : { timeZoneName: "longOffset" };
        const time = { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23", timeZone };
        return new Date(timeOf(step)).toLocaleString("en-US", { ...date, ...time, ...offset }).replace("GMT", "UTC");
    };

    const withTimeRange = (href, first, last, leadMs = 0) => {
        const url = new URL(href, document.baseURI);
        url.searchParams.set("from", new Date(timeOf(first) - leadMs).toISOString().replace(/\.\d+/, ""));
        url.searchParams.set("to", new Date(timeOf(last + 1)).toISOString().replace(/\.\d+/, ""));
        return url;
    };

    const show = (step, plot) => {
        index = Math.min(number("count") - 1, Math.max(0, step));
        group.dataset.pointing = "";
        group.style.setProperty("--at", percentOf(index));
        for (const value of group.querySelectorAll("[data-values]")) {
            value.textContent = value.dataset.values.split("|")[index] ?? "";
        }

        if (plot) {
            group.querySelector("[data-pointed]")?.removeAttribute("data-pointed");
            plot.parentElement.dataset.pointed = "";
            const link = plot.nextElementSibling;
            const url = withTimeRange(group.dataset.traces, index, index, number("lead"));
            new URLSearchParams(plot.dataset.query ?? "").forEach((value, name) => url.searchParams.set(name, value));
            link.href = url.href;
            const isIncomplete = [...plot.querySelectorAll(".unknown")]
                .some(gap => gap.dataset.first <= index && index <= gap.dataset.last);
            const moment = isIncomplete ? `${formatTime(index)} (incomplete)` : formatTime(index);
            link.textContent = `${moment} · traces`;
            plot.ariaValueNow = index;
            const values = [...plot.closest("figure").querySelectorAll("li")].map(line => line.innerText.replace(/\s+/g, " "));
            plot.ariaValueText = `${moment}: ${values.join(", ")}`;
        }
    };

    const hide = () => {
        index = dragStart = null;
        delete group.dataset.pointing;
        delete group.dataset.dragging;
        group.querySelector("[data-pointed]")?.removeAttribute("data-pointed");
    };

    group.addEventListener("pointermove", event => {
        const plot = plotOf(event);
        if (plot) {
            show(stepAt(event, plot), event.pointerType === "mouse" ? plot : null);
            if (dragStart !== null && dragStart !== index && "zoom" in group.dataset) {
                group.dataset.dragging = "";
                group.style.setProperty("--from", percentOf(Math.min(dragStart, index)));
                group.style.setProperty("--to", percentOf(Math.max(dragStart, index)));
            }
        }
    });

    group.addEventListener("pointerdown", event => {
        const plot = plotOf(event);
        if (plot && event.pointerType === "mouse") {
            show(stepAt(event, plot), plot);
            dragStart = event.button === 0 ? index : null;
        } else if (!plot && !event.target.closest(".moment")) {
            hide();
        }
    });

    // A tap only shows the values. Show the traces link after the finger lifts, so that the same tap cannot activate it.
    group.addEventListener("click", event => {
        const plot = plotOf(event);
        if (plot && event.pointerType === "touch") {
            show(stepAt(event, plot), plot);
        }
    });

    // A drag zooms to the selected range. A click opens the traces of that time step.
    group.addEventListener("pointerup", event => {
        const plot = plotOf(event);
        if (plot && dragStart !== null) {
            const [first, last] = [Math.min(dragStart, index), Math.max(dragStart, index)];
            const isDragged = "dragging" in group.dataset && last > first;
            const range = withTimeRange(location.href, first, last);
            range.searchParams.delete("range");
            const target = isDragged ? range.href : plot.nextElementSibling.href;
            hide();
            Blazor.navigateTo(target);
        }
    });

    group.addEventListener("pointerleave", event => event.pointerType === "mouse" && hide());

    group.addEventListener("keydown", event => {
        const plot = plotOf(event);
        const last = number("count") - 1;
        const step = {
            ArrowLeft: (index ?? last + 1) - 1,
            ArrowRight: (index ?? last) + 1,
            PageUp: (index ?? last) - 12,
            PageDown: (index ?? last) + 12,
            Home: 0,
            End: last,
        }[event.key];
        if (plot && step !== undefined) {
            event.preventDefault();
            show(step, plot);
        } else if (plot && event.key === "Enter") {
            show(index ?? last, plot);
            Blazor.navigateTo(plot.nextElementSibling.href);
        } else if (event.key === "Escape" || event.key === "Tab") {
            hide();
        }

        // Escape also closes the text of a marker. The focus moves to the marker's chart, so that the user's place is kept.
        if (event.key === "Escape" && event.target.matches(".flag")) {
            event.target.closest(".frame").querySelector("[role=slider]")?.focus();
        }
    });

    // A chart that gets the focus from the keyboard shows its latest step, so that Enter has a target.
    group.addEventListener("focusin", event => {
        const plot = plotOf(event);
        if (plot?.matches(":focus-visible")) {
            show(index ?? number("count") - 1, plot);
        }
    });

    // Refresh the crosshair's values when new data shifts the charts.
    new MutationObserver(() => index !== null && show(index, group.querySelector("[data-pointed] > [role=slider]")))
        .observe(group, { attributes: true, subtree: true, attributeFilter: ["data-values", "data-start"] });
}
