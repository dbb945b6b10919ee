/*
 * time_package.mjs: the JavaScript tasks of run_interfaces.py; see languages.py.
 *
 * Usage: node time_package.mjs QRES.js HYPARQUET.js TABLE.qres TABLE.parquet TABLE.csv
 */
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { crc32, gunzipSync, gzipSync, zstdDecompressSync } from "node:zlib";

const [ownModule, peerModule, ...paths] = process.argv.slice(2);
const qres = await (await import(ownModule)).load();
const { parquetRead } = await import(peerModule);
const [own, parquet, csv] = paths.map((path) => new Uint8Array(readFileSync(path)));
const text = csv.subarray(0, csv.lastIndexOf(0x0a, 4e6) + 1);
const packed = { qres: qres.compress(text), peer: gzipSync(text) };
const COLUMNS = {
  column: ["ta"],
  numbers: ["ta", "ts", "rh", "sol", "soil", "ws", "wd"],
  times: ["time"],
  texts: ["station"],
};

/** Each side reads columns as lists of chunks. */
const SIDES = {
  qres: {
    compress: () => qres.compress(text),
    restore: (file) => qres.text(file),
    read(names) {
      const table = qres.open(own);
      const columns = names.map((name) => {
        const index = table.columns.findIndex((column) => column.name === name);

        if (name === "time") return [table.times()];
        return [name === "station" ? table.texts(index) : table.column(index)];
      });

      table.close();
      return columns;
    },
  },
  peer: {
    compress: () => gzipSync(text),
    restore: (file) => gunzipSync(file),
    async read(names) {
      const columns = names.map(() => []);

      await parquetRead({
        file: parquet.buffer,
        columns: names,
        compressors: { ZSTD: (bytes) => zstdDecompressSync(bytes) },
        parsers: { timestampFromMicroseconds: (us) => Number(us) / 1000 },
        onChunk({ columnName, columnData, rowStart }) {
          columns[names.indexOf(columnName)][rowStart] = columnData;
        },
      });
      return columns;
    },
  },
};

function digestColumn(chunks) {
  return Object.values(chunks).reduce((sum, cells) => {
    return typeof cells[0] === "string"
      ? crc32(`${cells.join()},`, sum)
      : crc32(new Float64Array(cells.map((cell) => (Number.isFinite(cell) ? cell : Infinity))), sum);
  }, 0);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [name, task] = line.split(" ");
  const side = SIDES[name];
  const start = process.cpuUsage();
  const result = await (task in COLUMNS ? side.read(COLUMNS[task]) : side[task](packed[name]));
  const { user, system } = process.cpuUsage(start);
  const answer =
    task in COLUMNS
      ? result.map(digestColumn)
      : crc32(task === "compress" ? side.restore(result) : result);

  console.log(JSON.stringify([(user + system) / 1e6, answer]));
}
