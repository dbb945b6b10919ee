/* csv_export.ts: writes CSV files that are safe to open in a spreadsheet. */
const FORMULA = /^[\0- "]*[-+=@]/;
const NUMBER = /^ *[-+][.,]?\d[\d.,]*(e[-+]?\d+)?%? *$/i;

/** As `form=spreadsheet` of the recorder; see query_writer.c. */
const escapeFormulas = (text: string): string =>
  text.replace(/[^;\t\r\n]+/g, (part) =>
    FORMULA.test(part) && !NUMBER.test(part) ? `'${part}` : part,
  );

function csvCell(cell: unknown): string {
  const text = escapeFormulas(String(cell ?? ""));
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export const csvFile = (rows: unknown[][]): Blob =>
  new Blob([rows.map((cells) => `${cells.map(csvCell).join()}\n`).join("")], { type: "text/csv" });
