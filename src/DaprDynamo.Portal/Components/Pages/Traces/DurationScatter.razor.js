// Plots requests by start time (x) and duration (y, logarithmic). A canvas avoids creating a DOM element per request.
const left = 52, bottom = 18, top = 4, maxPoints = 12_000, hitRadiusPx = 10;

export function create(canvas, page) {
    const context = canvas.getContext("2d");
    const points = new Map();
    // The selected time range, the bounds of the axis if they are fixed, and otherwise its maximum length.
    let view = { selection: [null, null], from: null, to: null, windowMs: 60_000 };
    let begin = 0, end = 1, minMs = 0.1, maxMs = 1000, width = 0, height = 0;
    let drag = null, hover = null, isDrawPending = false;

    const xOf = at => left + (at - begin) / (end - begin) * (width - left);
    const timeAt = x => Math.round(begin + (Math.min(Math.max(x, left), width) - left) / (width - left) * (end - begin));
    const yOf = ms =>
        top + (1 - Math.log(Math.min(Math.max(ms, minMs), maxMs) / minMs) / Math.log(maxMs / minMs)) * (height - top - bottom);
    const formatTime = at => new Date(at).toLocaleTimeString("en-GB", { timeZone: document.documentElement.dataset.timeZone });
    const formatDuration = ms => ms >= 1000 ? `${ms / 1000} s` : `${ms} ms`;

    function fit() {
        let first = Infinity, last = 0, slowest = 100;
        for (const [at, ms] of points.values()) {
            first = Math.min(first, at);
            last = Math.max(last, at);
            slowest = Math.max(slowest, ms);
        }

        end = view.to ?? (view.from === null ? last || Date.now() : Math.max(last, Date.now()));
        begin = Math.min(view.from ?? Math.max(first, end - view.windowMs), end - 10_000);
        // Leave a margin, so that the latest point is not cut off at the edge.
        end += (end - begin) * 0.01;
        maxMs = 10 ** Math.ceil(Math.log10(slowest));
    }

    // Drops the points that have left the axis or overlap others, so that new points never displace old errors or outliers.
    function thin() {
        for (let columns = 600; points.size > maxPoints * 0.75 && columns >= 1; columns /= 2) {
            const cells = new Set();
            for (const [id, [at, ms, failed]] of points) {
                const cell = `${Math.floor((at - begin) / (end - begin) * columns)} ${Math.round(Math.log10(ms) * 8)} ${failed}`;
                if (at < begin || cells.has(cell)) {
                    points.delete(id);
                }

                cells.add(cell);
            }
        }
    }

    function update() {
        // Do not rescale the axes while the user is dragging.
        if (drag) {
            return;
        }

        fit();
        if (points.size > maxPoints) {
            thin();
        }

        redraw();
    }

    function draw() {
        isDrawPending = false;
        const style = getComputedStyle(canvas);
        const colour = name => style.getPropertyValue(name);
        const scale = devicePixelRatio;
        if (canvas.width !== Math.round(width * scale) || canvas.height !== Math.round(height * scale)) {
            [canvas.width, canvas.height] = [Math.round(width * scale), Math.round(height * scale)];
        }

        context.setTransform(scale, 0, 0, scale, 0, 0);
        context.clearRect(0, 0, width, height);
        context.font = `11px ${style.fontFamily}`;
        context.textBaseline = "middle";
        context.textAlign = "right";
        for (let ms = minMs; ms <= maxMs; ms *= 10) {
            const y = Math.round(yOf(ms)) + 0.5;
            context.fillStyle = colour("--line");
            context.fillRect(left, y, width - left, 1);
            if (height > 100 || Math.round(Math.log10(ms)) % 2 === 0) {
                context.fillStyle = style.color;
                context.fillText(formatDuration(Number(ms.toPrecision(1))), left - 8, Math.max(y, 6));
            }
        }

        context.textAlign = "center";
        context.fillStyle = style.color;
        const steps = Math.max(1, Math.floor((width - left) / 160));
        for (let step = 0; step <= steps; step++) {
            context.textAlign = step === 0 ? "left" : step === steps ? "right" : "center";
            context.fillText(formatTime(begin + (end - begin) * step / steps), left + (width - left) * step / steps, height - 6);
        }

        const range = drag ? [drag.from, drag.to].sort((one, other) => one - other).map(timeAt) : view.selection;
        if (range[0] !== null || range[1] !== null) {
            const [from, to] = [xOf(range[0] ?? begin), xOf(range[1] ?? end)];
            context.globalAlpha = 0.14;
            context.fillStyle = colour("--dot");
            context.fillRect(from, top, Math.max(to - from, 1), height - top - bottom);
        }

        for (const isFailed of [0, 1]) {
            context.globalAlpha = isFailed ? 1 : 0.6;
            context.fillStyle = colour(isFailed ? "--failed" : "--dot");
            const size = isFailed ? 6 : 3;
            for (const [at, ms, failed] of points.values()) {
                if (failed === isFailed && at >= begin) {
                    context.fillRect(xOf(at) - size / 2, yOf(ms) - size / 2, size, size);
                }
            }
        }

        context.globalAlpha = 1;
        const [at, ms] = points.get(hover) ?? [];
        if (at) {
            context.strokeStyle = context.fillStyle = style.color;
            context.strokeRect(xOf(at) - 4, yOf(ms) - 4, 8, 8);
            context.textAlign = xOf(at) > width / 2 ? "right" : "left";
            const label = [`${formatDuration(ms)}, ${formatTime(at)}`, xOf(at) + (xOf(at) > width / 2 ? -10 : 10), Math.max(yOf(ms), 8)];
            // Outline the label in the background color, so that it is readable on top of points.
            context.strokeStyle = colour("--ground");
            context.lineWidth = 6;
            context.strokeText(...label);
            context.fillText(...label);
            context.lineWidth = 1;
        }
    }

    function redraw() {
        if (!isDrawPending) {
            isDrawPending = true;
            requestAnimationFrame(draw);
        }
    }

    function nearest(x, y) {
        let [found, distance] = [null, hitRadiusPx];
        for (const [id, [at, ms]] of points) {
            const pointDistance = Math.hypot(xOf(at) - x, yOf(ms) - y);
            if (pointDistance < distance) {
                [found, distance] = [id, pointDistance];
            }
        }

        return found;
    }

    const invoke = (method, ...values) => page.invokeMethodAsync(method, ...values).catch(() => { });
    canvas.addEventListener("pointerdown", event => {
        canvas.setPointerCapture(event.pointerId);
        drag = { from: event.offsetX, to: event.offsetX };
    });
    canvas.addEventListener("pointermove", event => {
        if (drag) {
            drag.to = event.offsetX;
            redraw();
        } else {
            const previous = hover;
            hover = nearest(event.offsetX, event.offsetY);
            if (hover !== previous) redraw();
        }
    });
    canvas.addEventListener("pointerup", event => {
        if (!drag) {
            return;
        }

        const [from, to] = [drag.from, drag.to].sort((one, other) => one - other);
        drag = null;
        const id = nearest(event.offsetX, event.offsetY);
        if (to - from > 4) {
            invoke("SelectTimeRange", timeAt(from), timeAt(to));
        } else if (id !== null) {
            invoke("OpenAsync", ...points.get(id).slice(0, 2));
        } else if (view.selection.some(bound => bound !== null)) {
            invoke("SelectTimeRange", null, null);
        }

        redraw();
    });
    canvas.addEventListener("pointercancel", () => {
        drag = null;
        redraw();
    });
    canvas.addEventListener("pointerleave", () => {
        hover = null;
        redraw();
    });

    const size = new ResizeObserver(([{ contentRect }]) => {
        [width, height] = [contentRect.width, contentRect.height];
        draw();
    });
    size.observe(canvas);
    const theme = new MutationObserver(redraw);
    theme.observe(document.documentElement, { attributeFilter: ["data-theme"] });

    return {
        reset(nextView) {
            points.clear();
            view = nextView;
            update();
        },
        add(numbers) {
            for (let at = 0; at < numbers.length; at += 4) {
                points.set(numbers[at], numbers.slice(at + 1, at + 4));
            }

            update();
        },
    };
}
