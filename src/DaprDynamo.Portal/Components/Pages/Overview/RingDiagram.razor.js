// The browser side of the ring diagram: tracks the pointer, and animates requests as dots between nodes.
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
const animationMs = 800;
const batchMs = 250;
const reportIntervalMs = 60;

// How far beyond the edges of the tracks the pointer still selects a partition, in SVG units.
const hoverMargin = 20;

export function attach(svg, dots, page, partitions, innerRadius, outerRadius) {
    const middle = svg.viewBox.baseVal.height / 2;
    const disposal = new AbortController();
    const listenerOptions = { signal: disposal.signal };
    let hovered = "";
    let reported = "";
    let isReporting = false;

    // Returns the pointer's angle in turns, rounded to half a partition; null if the pointer is not over the tracks.
    function slotAt(event) {
        const point = new DOMPoint(event.clientX, event.clientY).matrixTransform(svg.getScreenCTM().inverse());
        const [x, y] = [point.x - middle, point.y - middle];
        const turn = (Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1;
        const radius = Math.hypot(x, y);
        const isOverTracks = radius >= innerRadius - hoverMargin && radius <= outerRadius + hoverMargin;
        return isOverTracks ? Math.floor(turn * partitions * 2) / partitions / 2 + 0.25 / partitions : null;
    }

    // Reports only changes of the hovered item, and waits for each call, so that the server is never flooded.
    async function reportHover() {
        if (isReporting) {
            return;
        }

        isReporting = true;
        try {
            while (reported !== hovered && !disposal.signal.aborted) {
                reported = hovered;
                const [slot, node] = JSON.parse(reported || "[null,null]");
                await page.invokeMethodAsync("HoverAsync", slot, node);
                await new Promise(done => setTimeout(done, reportIntervalMs));
            }
        } catch {
            // The component was disposed, or the circuit is closed.
        } finally {
            isReporting = false;
        }
    }

    function updateHover(event) {
        const node = event.target.closest("[data-node]")?.dataset.node ?? null;
        const slot = node ? null : slotAt(event);
        hovered = node || slot !== null ? JSON.stringify([slot, node]) : "";
        reportHover();
    }

    svg.addEventListener("pointermove", event => event.pointerType === "touch" || updateHover(event), listenerOptions);
    svg.addEventListener("pointerleave", () => { hovered = ""; reportHover(); }, listenerOptions);
    svg.addEventListener("click", event => {
        const slot = event.target.closest("[data-node]") ? null : slotAt(event);
        if (slot !== null) {
            page.invokeMethodAsync("SelectAtAngleAsync", slot).catch(() => {});
        }
    }, listenerOptions);

    // If the user prefers reduced motion, the server sends no animations.
    const reportMotionPreference = () => page.invokeMethodAsync("SetAnimationsEnabledAsync", !reducedMotion.matches).catch(() => {});
    reducedMotion.addEventListener("change", reportMotionPreference, listenerOptions);
    reportMotionPreference();

    function launch({ from, to, failed }) {
        const start = svg.querySelector(`[data-node="${CSS.escape(from)}"]`);
        for (const name of to) {
            const end = svg.querySelector(`[data-node="${CSS.escape(name)}"]`);
            if (start && end) {
                const dot = document.createElementNS(svg.namespaceURI, "circle");
                dot.setAttribute("class", `dot ${[...start.classList].find(hue => hue.startsWith("node-hue"))}${failed ? " failed" : ""}`);
                dot.setAttribute("r", 4.5);
                dots.append(dot);
                dot.animate(keyframesBetween(start, end), { duration: animationMs, easing: "ease-in-out" })
                    .finished.catch(() => {}).then(() => dot.remove());
            }
        }
    }

    // Returns the point on the inner edge of the tracks that faces a node's label.
    function anchorOf(node) {
        const label = node.transform.baseVal.getItem(0).matrix;
        const scale = innerRadius / Math.hypot(label.e - middle, label.f - middle);
        return { x: middle + (label.e - middle) * scale, y: middle + (label.f - middle) * scale };
    }

    // Returns the keyframes along a curve that bends toward the center. The formula matches RingGeometry.CurveBetween.
    function keyframesBetween(start, end) {
        const [from, to] = [start, end].map(anchorOf);
        const radiusFactor = 1 - 0.9 * Math.min(1, Math.hypot(from.x - to.x, from.y - to.y) / (2 * innerRadius));
        const controlPoint = axis => middle + ((from[axis] + to[axis]) / 2 - middle) * radiusFactor;
        const at = (axis, progress) => (1 - progress) ** 2 * from[axis] + 2 * progress * (1 - progress) * controlPoint(axis)
            + progress ** 2 * to[axis];
        return [0, 0.125, 0.25, 0.375, 0.5, 0.625, 0.75, 0.875, 1]
            .map(progress => ({ transform: `translate(${at("x", progress)}px, ${at("y", progress)}px)` }));
    }

    return {
        // Requests arrive in batches. Stagger their animations over the batch interval.
        animate(requests) {
            if (!reducedMotion.matches && !document.hidden) {
                requests.forEach((request, index) => setTimeout(launch, (index * batchMs) / requests.length, request));
            }
        },
        detach: () => disposal.abort(),
    };
}
