// Creates and changes elements. Data from outside only goes into textContent or harmless attributes. Nothing here
// writes markup, so a hostile name is shown as text.

const svgNamespace = "http://www.w3.org/2000/svg";

export const byId = (id) => document.getElementById(id);

/** Creates an element with properties and children. A string child becomes text. */
export function element(tag, properties = {}, ...children) {
  return fill(document.createElement(tag), properties, children);
}

export function svg(tag, properties = {}, ...children) {
  return fill(document.createElementNS(svgNamespace, tag), properties, children);
}

function fill(node, properties, children) {
  for (const [name, value] of Object.entries(properties)) {
    if (value === undefined || value === false) continue;
    if (name.startsWith("on")) node.addEventListener(name.slice(2), value);
    else if (name === "text") node.textContent = value;
    else node.setAttribute(name, value === true ? "" : value);
  }
  node.append(...children.filter((child) => child !== undefined && child !== null));
  return node;
}

export function icon(name, title) {
  const picture = svg("svg", { class: "icon", ...(title ? { role: "img", "aria-label": title } : { "aria-hidden": "true" }) });
  picture.append(svg("use", { href: `#icon-${name}` }));
  return picture;
}

/** Sets the text only if it differs, so that updates without changes are cheap. */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

export function setAttribute(node, name, value) {
  if (value === undefined || value === null) {
    if (node.hasAttribute(name)) node.removeAttribute(name);
  } else if (node.getAttribute(name) !== String(value)) node.setAttribute(name, value);
}

export function setHidden(node, hidden) {
  if (node.hidden !== hidden) node.hidden = hidden;
}

/**
 * Keeps the children of `parent` equal to `items`, with one child for each key. `create` makes a child once, and
 * `update(child, item)` updates it. Children are moved only if the order changed, and removed if their item is gone.
 */
export function keep(parent, items, keyOf, create, update) {
  const known = parent.kept ?? (parent.kept = new Map());
  const seen = new Set();
  const focused = document.activeElement;
  let next = parent.firstElementChild;
  for (const item of items) {
    const key = keyOf(item);
    if (seen.has(key)) continue;
    seen.add(key);
    let child = known.get(key);
    if (!child) {
      child = create(item);
      known.set(key, child);
    }
    if (child === next) next = next.nextElementSibling;
    else {
      parent.insertBefore(child, next);
      // A moved element loses the focus.
      if (child.contains(focused)) focused.focus({ preventScroll: true });
    }
    update?.(child, item);
  }
  for (const [key, child] of known) {
    if (seen.has(key)) continue;
    const neighbour = child.contains(document.activeElement) ? child.nextElementSibling ?? child.previousElementSibling : undefined;
    child.remove();
    known.delete(key);
    if (neighbour !== undefined) focusWithin(neighbour ?? parent);
  }
}

/** Moves the focus when the focused element has disappeared: to the first focusable element in `node`, or to the
    section's heading. */
export function focusWithin(node) {
  const place = [...node.querySelectorAll("button, a[href], input, select, [tabindex='0']")].find((one) => one.checkVisibility());
  if (place) return place.focus();
  const heading = node.closest("section")?.querySelector("h2");
  heading?.setAttribute("tabindex", "-1");
  heading?.focus();
}

/** A select element with its label. `options` are pairs of value and text. */
export function select(text, options) {
  const input = element("select", {}, ...options.map(([value, name]) => element("option", { value, text: name })));
  return { label: element("label", { class: "field" }, element("span", { text }), input), input };
}

/** An input with its label. */
export function field(text, attributes) {
  const input = element("input", attributes);
  return { label: element("label", { class: "field" }, element("span", { text }), input), input };
}

/** A row with named cells: `row.named.lag` is the cell of the column `lag`. */
export function tableRow(columns, header) {
  const row = element("tr");
  row.named = {};
  for (const column of columns) {
    const cell = element(column.name === header ? "th" : "td", {
      class: column.class, ...(column.name === header ? { scope: "row" } : {}),
    });
    row.named[column.name] = cell;
    row.append(cell);
  }
  return row;
}

/** `width` is the column's minimum width in digits, so that changing numbers do not move other columns. */
export function tableHead(row, columns) {
  for (const column of columns) {
    const head = element("th", { scope: "col", class: column.class?.replace("name", "").trim() || undefined, title: column.title, text: column.label });
    if (column.width) head.style.minWidth = `calc(${column.width}ch + 0.8rem)`;
    row.append(head);
  }
}

/** Shows a word with an icon on a coloured background. `tone` is good, warn, bad, idle or undefined. */
export function setPill(node, tone, iconName, word) {
  const state = `${tone}|${iconName}|${word}`;
  if (node.pillState === state) return;
  node.pillState = state;
  node.className = "pill";
  setAttribute(node, "data-tone", tone);
  node.replaceChildren(...(iconName ? [icon(iconName)] : []), word);
}

/** Shows text, with parts in `backticks` as code. */
export function setTextWithCode(node, text) {
  if (node.shownText === text) return;
  node.shownText = text;
  node.replaceChildren(...text.split("`").map((part, index) => (index % 2 ? element("code", { text: part }) : part)));
}

/** Copies text to the clipboard. Returns whether that worked. */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}

let noticeTimer;
/** Shows a message at the edge of the page for some seconds. Screen readers read it once. */
export function notice(text) {
  const node = byId("notice");
  node.textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => node.replaceChildren(), 6000);
}
