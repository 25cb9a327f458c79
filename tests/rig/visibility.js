// Runs in a page, for Browser.invisible(). It judges each text and arrow by its geometry and its computed style.
// What the page hides on purpose is left out: `display: none` in HTML, closed details, and text for screen readers.

const SLACK = 1.5, // pixels
  MIN_FONT_SIZE = 8,
  MIN_CONTRAST = { text: 4.5, shape: 3 }; // of WCAG 2.2, level AA
const SHAPES = ".diagram .arrow > :is(path, polygon, circle, rect), .chart .cut path, .message",
  NOT_DRAWN = "script, style, title, option, noscript, textarea, .for-screen-readers",
  // A message in flight may pass over a label.
  IN_FLIGHT = ".message",
  // These may be wider than the window: a diagram with more than six lanes, but for its sentences; a row of buttons.
  MAY_SCROLL_SIDEWAYS = ".diagram:has(> :nth-child(7 of .lifeline)) :not(.sentence), .phases, table";

const styleOf = (element) => getComputedStyle(element);
const lineageOf = (element) => (element ? [element, ...lineageOf(element.parentElement)] : []);
const isInside = (inner, outer, { from, to }) => inner[from] >= outer[from] - SLACK && inner[to] <= outer[to] + SLACK;
const ACROSS = { from: "left", to: "right" },
  DOWN = { from: "top", to: "bottom" };

// --- colours

const palette = /** @type {CanvasRenderingContext2D} */ (
  document.createElement("canvas").getContext("2d", { willReadFrequently: true })
);
const luminances = new Map();

// Paints each [colour, opacity] over the ones before it.
function luminanceOf(layers) {
  const key = JSON.stringify(layers);
  if (luminances.has(key)) return luminances.get(key);
  for (const [colour, opacity] of [["#fff", 1], ...layers]) {
    Object.assign(palette, { fillStyle: colour, globalAlpha: opacity });
    palette.fillRect(0, 0, 1, 1);
  }
  const [red, green, blue] = [...palette.getImageData(0, 0, 1, 1).data]
    .map((byte) => byte / 255)
    .map((share) => (share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4));
  return luminances.set(key, 0.2126 * red + 0.7152 * green + 0.0722 * blue).get(key);
}

const opacityOf = (element) => lineageOf(element).reduce((all, one) => all * Number(styleOf(one).opacity), 1);
const fills = new Map(); // of each drawing

// The filled shapes of a drawing that lie under the middle of `box`.
function fillsUnder(element, box) {
  const drawing = element.closest(".diagram, .chart"),
    [x, y] = [(box.left + box.right) / 2, (box.top + box.bottom) / 2];
  if (!drawing) return [];
  if (!fills.has(drawing))
    fills.set(
      drawing,
      [...drawing.querySelectorAll("rect, circle")].map((shape) => [shape, shape.getBoundingClientRect()]),
    );
  return fills
    .get(drawing)
    .filter(([, { left, right, top, bottom }]) => left < x && x < right && top < y && y < bottom)
    .filter(([shape]) => shape.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_FOLLOWING)
    .map(([shape]) => [styleOf(shape).fill, Number(styleOf(shape).fillOpacity) * opacityOf(shape)]);
}

function contrastOf({ element, kind, boxes }) {
  const { color, fill, stroke, paintOrder } = styleOf(element),
    isDrawn = element instanceof SVGElement;
  const behind = lineageOf(element)
    .reverse()
    .map((one) => [styleOf(one).backgroundColor, opacityOf(one)]);
  if (isDrawn) behind.push(...fillsUnder(element, boxes[0]));
  if (isDrawn && paintOrder.startsWith("stroke") && stroke !== "none") behind.push([stroke, 1]); // a halo

  const ink = !isDrawn ? color : kind === "shape" && stroke !== "none" ? stroke : fill;
  const shades = [behind, [...behind, [ink === "none" ? "transparent" : ink, opacityOf(element)]]].map(luminanceOf);
  return (Math.max(...shades) + 0.05) / (Math.min(...shades) + 0.05);
}

// --- geometry

// Where an element shows its content, and how far that content can be scrolled.
function framesOf(element) {
  const isPage = element === document.documentElement;
  if (element instanceof SVGSVGElement && element.ownerSVGElement) {
    // The browsers disagree about the box of a nested drawing, so this reads its attributes.
    const { left, top } = element.ownerSVGElement.getBoundingClientRect();
    const [x, y, width, height] = ["x", "y", "width", "height"].map((name) => element[name].baseVal.value);
    return { port: new DOMRect(left + x, top + y, width, height) };
  }
  const { x, y } = isPage ? new DOMRect() : element.getBoundingClientRect(),
    [left, top] = [x + element.clientLeft, y + element.clientTop];
  return {
    port: new DOMRect(left, top, element.clientWidth, element.clientHeight),
    content: new DOMRect(left - element.scrollLeft, top - element.scrollTop, element.scrollWidth, element.scrollHeight),
  };
}

// Follows a box outwards through all that can cut it off. Beyond a scrolling element, that element stands for it.
function whyClipped(element, firstBox) {
  let box = firstBox;
  for (const outer of lineageOf(element)) {
    const { clipPath, overflow, position, display } = styleOf(outer),
      isPage = outer === document.documentElement;
    if (clipPath !== "none") return `is clipped by the clip-path of ${nameOf(outer)}`;
    const clips = overflow !== "visible" && (outer instanceof HTMLElement || outer instanceof SVGSVGElement);
    if (display === "contents" || !(clips || isPage || outer.matches(".card, .replica, button"))) continue;

    const { port, content = port } = framesOf(outer),
      scrolls = isPage || /auto|scroll/.test(overflow);
    const fits = (frame) => isInside(box, frame, ACROSS) && isInside(box, frame, DOWN);
    if (!clips && !isPage && outer.matches(".replica, .message") && element.closest(".tags, .message")) continue;
    if (!fits(scrolls ? content : port))
      return `${clips || isPage ? "is cut off by" : "spills out of"} ${nameOf(outer)}`;
    if (scrolls) {
      const unscrolled = { left: content.left, right: content.left + port.width };
      if (!isInside(box, unscrolled, ACROSS) && (isPage || !element.closest(MAY_SCROLL_SIDEWAYS)))
        return `needs sideways scrolling in ${nameOf(outer)}`;
      if (port.height < firstBox.height - SLACK) return `has no room in ${nameOf(outer)}`;
      box = port;
    }
    if (position === "fixed")
      return isInside(box, framesOf(document.documentElement).port, DOWN) ? "" : "is off screen";
  }
  return "";
}

// The nearest element that scrolls on its own, or floats. Only texts within the same one can collide.
const layerOf = (element) =>
  lineageOf(element).find(
    (one) => /auto|scroll/.test(styleOf(one).overflow) || /fixed|sticky/.test(styleOf(one).position),
  );

function collisionsOf(texts) {
  // A line's box is higher than its letters.
  const lines = texts
    .filter(({ element }) => !element.closest(IN_FLIGHT))
    .flatMap((part) => part.boxes.map((box) => ({ part, box, layer: layerOf(part.element), pad: box.height / 4 })))
    .sort((a, b) => a.box.top - b.box.top);
  const found = [];
  for (const [at, a] of lines.entries()) {
    for (let next = at + 1; next < lines.length && lines[next].box.top < a.box.bottom; ++next) {
      const b = lines[next],
        across = Math.min(a.box.right, b.box.right) - Math.max(a.box.left, b.box.left);
      if (a.layer === b.layer && a.part !== b.part && across > SLACK && b.box.top + b.pad < a.box.bottom - a.pad)
        found.push(`${a.part.name} collides with ${b.part.name}`);
    }
  }
  return found;
}

// --- the page

function nameOf(element) {
  return element.id ? `#${element.id}` : [element.localName, ...element.classList].join(".");
}

// A chart leaves out the ticks and captions for which it has no room.
function isHiddenOnPurpose(element) {
  if (element.closest(NOT_DRAWN)) return true;
  if (element.matches(".band text")) return styleOf(element).fontSize === "0px";
  if (element.matches(".chart .minor")) return styleOf(element).display === "none";
  const outer = lineageOf(element).find((one) => one instanceof HTMLElement && styleOf(one).display !== "contents");
  return !outer.checkVisibility();
}

function partsOf(root) {
  const parts = [],
    walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const node = /** @type {Text} */ (walker.currentNode),
      [element, words, range] = [node.parentElement, node.data.trim(), new Range()];
    if (!words || isHiddenOnPurpose(element)) continue;
    range.setStart(node, node.data.search(/\S/));
    range.setEnd(node, node.data.trimEnd().length);
    const boxes = [...range.getClientRects()].filter(({ width }) => width > 0);
    parts.push({ element, kind: "text", boxes, name: `"${words.slice(0, 50)}" in ${nameOf(element)}` });
  }
  for (const element of root.querySelectorAll(SHAPES)) {
    const boxes = [element.getBoundingClientRect()].filter(({ width, height }) => width + height > 0);
    const name = `${nameOf(element)} of ${nameOf(element.parentElement)}`;
    if (!isHiddenOnPurpose(element)) parts.push({ element, kind: "shape", boxes, name });
  }
  return parts;
}

function faultOf(part) {
  const { element, kind, boxes } = part,
    { visibility, fontSize } = styleOf(element);
  if (boxes.length === 0 || visibility !== "visible") return "is not drawn";
  if (kind === "text" && Number.parseFloat(fontSize) < MIN_FONT_SIZE) return `has a font of ${fontSize}`;
  const clipping = boxes.map((box) => whyClipped(element, box)).find(Boolean);
  if (clipping || element.closest(":disabled")) return clipping;
  const contrast = contrastOf(part);
  return contrast < MIN_CONTRAST[kind] && `has a contrast of ${contrast.toFixed(1)}`;
}

// biome-ignore lint/correctness/noUnusedVariables: browser.py calls it
function findInvisible() {
  const parts = partsOf(document.querySelector(":modal") ?? document.body),
    texts = parts.filter(({ kind }) => kind === "text");
  if (texts.length === 0) return ["the page has no text"];
  const faults = parts.map((part) => [part.name, faultOf(part)]).filter(([, fault]) => fault);
  return [...new Set([...faults.map((words) => words.join(" ")), ...collisionsOf(texts)])];
}
