/*
 * page.js: columns, curves, size and suspect sensors of a dropped file.
 *
 * Example: the library runs in a worker; see bindings/wasm/README.md.
 */
import { connect } from "./qres/remote.js";

const POINTS = 800; // of a curve: a low and a high value each
const find = (id) => document.getElementById(id);
const count = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const number = new Intl.NumberFormat("en", { maximumSignificantDigits: 6 });
const time = new Intl.DateTimeFormat("en-GB", {
  dateStyle: "medium",
  timeStyle: "short",
  timeZone: "UTC",
});
let library; // from the first file on
let latest = 0; // a file that comes later wins

function say(text, isWrong = false) {
  find("status").textContent = text;
  find("status").classList.toggle("wrong", isWrong);
}

/** "93 bytes", "22.2 KB" */
function sizeOf(bytes) {
  return bytes < 1000
    ? `${bytes} bytes`
    : `${count.format(bytes / 1000)} KB`;
}

function element(name, text = "") {
  const made = document.createElement(name);

  made.textContent = text;
  return made;
}

/** The least and the greatest value of each part, so that no spike is lost. */
function pathOf(values, low, high) {
  const parts = Math.min(POINTS, values.length);
  const height = high - low || 1;
  let path = "";
  let isOpen = false;

  for (let i = 0; i < parts; i++) {
    const from = Math.floor((i * values.length) / parts);
    const to = Math.floor(((i + 1) * values.length) / parts);
    const part = values.subarray(from, to).filter(Number.isFinite);

    for (const value of part.length > 1
      ? [Math.min(...part), Math.max(...part)]
      : part) {
      const y = (98 - (96 * (value - low)) / height).toFixed(1);

      path += `${isOpen ? "L" : "M"}${((i * 1000) / parts).toFixed(1)} ${y}`;
      isOpen = true;
    }
    isOpen &&= part.length !== 0;
  }
  return path;
}

/** Its name, what it holds, and a curve of numbers; `values`: null of texts. */
function draw({ name, kind, unit }, values) {
  const figure = element("figure");
  const caption = element("figcaption");
  const form = kind === "time" ? time : number;
  let [low, high, found] = [Infinity, -Infinity, 0];

  for (const value of values ?? []) {
    if (Number.isFinite(value)) {
      low = Math.min(low, value);
      high = Math.max(high, value);
      found++;
    }
  }
  const range = found
    ? `${form.format(low + 0)} to ${form.format(high + 0)} ${unit}` // no "-0"
    : "text";
  const missing = found ? values.filter(Number.isNaN).length : 0;

  caption.append(element("strong", name), element("span", range));
  if (missing !== 0) {
    caption.append(element("span", `${count.format(missing)} missing`));
  }
  figure.append(caption);
  if (found !== 0 && kind !== "time") {
    const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
    const path = document.createElementNS(svg.namespaceURI, "path");

    svg.setAttribute("viewBox", "0 0 1000 100");
    svg.setAttribute("preserveAspectRatio", "none");
    svg.setAttribute("role", "img");
    svg.setAttribute("aria-label", `${name}: ${range}`);
    path.setAttribute("d", pathOf(values, low, high));
    svg.append(path);
    figure.append(svg);
  }
  return figure;
}

async function tellOdd(table) {
  const none = { judged: 0, suspicions: [] }; // without times
  const { judged, suspicions } = await table.judge().catch(() => none);
  const list = suspicions.map(({ column, what, from, to, words }) => {
    const item = element("p");
    const until = to === Infinity ? "onwards" : `to ${time.format(to)}`;

    item.append(
      element("strong", `${table.columns[column].name} ${words || what}`),
      ` from ${time.format(from)} ${until}`,
    );
    return item;
  });

  if (list.length === 0) {
    const answer = judged
      ? "No faulty sensors detected."
      : "Detecting faulty sensors requires at least 10 days of readings.";

    list.push(element("p", answer));
  }
  return list;
}

function offer(id, content, name) {
  const link = find(id);

  URL.revokeObjectURL(link.href);
  link.href = URL.createObjectURL(new Blob([content]));
  link.download = name;
  link.hidden = false;
}

/** Nothing of an earlier file stays beside the name of a new one. */
function clear() {
  for (const id of ["qres", "text", "odd"]) {
    find(id).hidden = true;
  }
  find("columns").replaceChildren();
}

async function show(file) {
  const turn = ++latest;
  const stem = file.name.replace(/\.[^.]+$/, "");
  const original = /\.qres$/.test(file.name) ? `${stem}.csv` : file.name;

  clear();
  say(`Reading ${file.name}`);
  library ??= connect(
    new Worker("./qres/worker.js", { type: "module" }),
    "./qres/qres.wasm",
  );
  if (file.size === 0) {
    throw new Error(`${file.name} is empty`);
  }
  const content = new Uint8Array(await file.arrayBuffer());
  const table = await (await library).open(content, file.name);

  try {
    const figures = [];

    for (const [i, column] of table.columns.entries()) {
      const isText = column.kind === "text";

      figures.push(draw(column, isText ? null : await table.column(i)));
    }
    const [packed, text] = [await table.file(), await table.text()];

    if (turn !== latest) {
      return;
    }
    find("columns").replaceChildren(...figures);
    offer("qres", packed, `${stem}.qres`);
    offer("text", text, original);
    say(
      `${file.name}: ${count.format(table.rows)} rows, ` +
        `${table.columns.length} column${table.columns.length === 1 ? "" : "s"}. ` +
        `${sizeOf(table.size)} as .qres, ` +
        `${sizeOf(table.textSize)} as text.`,
    );
    const odd = await tellOdd(table);

    if (turn === latest) {
      find("odd").replaceChildren(...odd);
      find("odd").hidden = false;
    }
  } finally {
    await table.close();
  }
}

function take(file) {
  if (file !== undefined) {
    const turn = latest + 1;

    show(file).catch((error) => {
      if (turn === latest) {
        say(error.message, true);
      }
    });
  }
}

find("file").addEventListener("change", ({ target }) => {
  take(target.files[0]);
  target.value = ""; // the same file may be chosen again
});
for (const type of ["dragover", "dragleave", "drop"]) {
  addEventListener(type, (event) => {
    event.preventDefault();
    document.body.classList.toggle("over", type === "dragover");
    take(event.dataTransfer.files[0]);
  });
}
