/* csv_export.ts: writes CSV files that are safe to open in a spreadsheet. */
const FORMULA = /^[\0- "]*[-+=@]/;
const NUMBER = /^ *[-+][.,]?\d[\d.,]*(e[-+]?\d+)?%? *$/i;

/** As `form=spreadsheet` of the recorder; see query_writer.c. A reader that expects another delimiter ignores the quotes. */
const escapeFormulas = (text: string, delimiter: string): string =>
  text.replace(delimiter === "," ? /[^;\t\r\n]+/g : /[^,;\t\r\n]+/g, (part) =>
    FORMULA.test(part) && !NUMBER.test(part) ? `'${part}` : part,
  );

function csvCell(cell: unknown, delimiter: string): string {
  const text = escapeFormulas(String(cell ?? ""), delimiter);
  return /[",\r\n]/.test(text) || text.includes(delimiter) ? `"${text.replaceAll('"', '""')}"` : text;
}

export const csvFile = (rows: unknown[][], delimiter = ","): Blob =>
  new Blob([rows.map((cells) => `${cells.map((cell) => csvCell(cell, delimiter)).join(delimiter)}\n`).join("")], { type: "text/csv" });
