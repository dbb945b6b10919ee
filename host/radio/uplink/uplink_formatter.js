// uplink_formatter.js: decodes one QRES uplink frame in ECMAScript 5.1.
// Section numbers refer to spec/uplink.md. `qres uplink formatter` prints this
// file after the definitions of QRES_SCHEMAS and QRES_TABLE.

var QRES_FRAME_MAX = 255; // bytes
var QRES_ROW_COUNT_MAX = 255;
var QRES_MARK = 255;
var QRES_WHOLE = 192; // the flags of a piece that is first and last
var QRES_MISSING = -2147483648;
var QRES_REPEAT_ROW = 18; // of QRES_TABLE
var QRES_PLAIN_ROW = 19; // for ages and row numbers
var QRES_RATES = [0, 10, 7, 6, 5, 4, 4, 3]; // sixteenths, by the values seen

function QresInvalid(problem) {
  this.problem = problem;
}

function qresRequire(condition, problem) {
  if (!condition) {
    throw new QresInvalid(problem);
  }
}

function qresLog2(number) {
  var log = 0;

  while ((number >>>= 1) !== 0) {
    log++;
  }
  return log;
}

// Multiplies in two halves, because a double has only 53 bits (1.2).
function qresHash(hash, bytes) {
  for (var i = 0; i < bytes.length; i++) {
    hash = (hash ^ (hash >>> 15)) + bytes[i] + 1;
    hash = (((hash * 0x9e37) << 16) + hash * 0x79b1) >>> 0;
  }
  return hash;
}

// The arithmetic decoder (3.1). `window` holds the four bytes from `at` on.
function QresCoder(body) {
  this.body = body;
  this.at = 0;
  this.low = 0;
  this.high = 0xfeffffff;
  this.window = 0;
  for (var i = 0; i < 4; i++) {
    this.window = ((this.window << 8) | body[i]) >>> 0;
  }
}

// `chance` is the probability of true, in 4096ths.
QresCoder.prototype.bit = function (chance) {
  var middle = this.low + ((this.high - this.low) >>> 12) * chance;
  var bit = this.window <= middle;

  if (bit) {
    this.high = middle;
  } else {
    this.low = middle + 1;
  }
  while ((this.low ^ this.high) >>> 24 === 0) {
    qresRequire(this.body[this.at] === this.low >>> 24, "it ends too early");
    this.low = (this.low << 8) >>> 0;
    this.high = ((this.high << 8) | 255) >>> 0;
    this.window = ((this.window << 8) | this.body[this.at + 4]) >>> 0;
    this.at++;
  }
  return bit;
};

QresCoder.prototype.bits = function (count) {
  var number = 0;

  for (var i = 0; i < count; i++) {
    number |= this.bit(2048) << i;
  }
  return number;
};

// A unary bucket index followed by raw bits (3.2).
QresCoder.prototype.number = function (row, width) {
  var chances = QRES_TABLE[row];
  var number = 0;

  for (var i = 0; !this.bit(16 * chances[i < 9 ? i : 9]); i++) {
    number += (1 << width) >>> 0;
    width += i >= 5 ? 1 : 0;
    qresRequire(width < 32, "a number exceeds 32 bits");
  }
  number += this.bits(width);
  qresRequire(number <= 0xffffffff, "a number exceeds 32 bits");
  return number;
};

QresCoder.prototype.isAtEnd = function () {
  return (
    this.at === this.body.length - 1 &&
    this.body[this.at] === (this.low >>> 24) + 1
  );
};

// The state of one column within a frame (3.3).
function QresModel(prior) {
  this.last = prior[0];
  this.scales = [prior[1], prior[2]];
  this.weights = [prior[3], prior[4]];
  this.other = prior[5];
  this.otherWeight = prior[6];
  this.count = 0;
  this.mean = 0;
  this.repeats = 0;
  this.change = 0;
  this.history = [0, 0]; // without the first value's distance from the centre
  this.wasMissing = false;
}

QresModel.prototype.selectScale = function () {
  var scale, log;

  if (this.count < 2) {
    scale = this.scales[this.count];
    this.mean = ((5 + 2 * (scale & 1)) << (scale >> 1)) >>> 2;
    return scale;
  }
  log = qresLog2(Math.max(this.mean, 2));
  return 2 * log + ((Math.max(this.mean, 2) >>> (log - 1)) & 1);
};

// Returns the value that the next residual stands for.
QresModel.prototype.residual = function (coder, scale, other) {
  var rate = QRES_RATES[Math.min(this.count, 7)];
  var width = Math.max(0, (scale >> 1) - 5);
  var row = (this.count < 2 ? 0 : 9) + Math.max(3, scale - 2 * width) - 3;
  var code = coder.number(row, width);
  var residual = (code >>> 1) ^ -(code & 1);
  // Weights have 20 bits and changes 31, so the sum is exact.
  var sum = 512 + this.weights[0] * this.history[0];

  sum += this.weights[1] * this.history[1];
  if (other.count === this.count + 1) {
    sum += this.otherWeight * other.change;
  }
  this.mean =
    ((this.mean * (16 - rate)) >>> 4) + Math.min(code, 0x1000000) * rate;
  return (this.last + (sum >> 10) + (sum & 512 ? -residual : residual)) | 0;
};

// Returns the next value, or null. `other` is the model of `this.other`.
QresModel.prototype.cell = function (coder, other) {
  var chance = 16 * QRES_TABLE[QRES_REPEAT_ROW][Math.min(this.repeats, 9)];
  var value = this.last;
  var scale, canRepeat;

  this.wasMissing = coder.bit(this.wasMissing ? 3840 : 8);
  if (this.wasMissing) {
    return null;
  }
  scale = this.selectScale();
  canRepeat = this.count > 0 && scale >= 16;
  if (canRepeat && coder.bit(chance)) {
    this.repeats++;
  } else {
    value = this.residual(coder, scale, other);
    this.repeats = 0;
    qresRequire(value !== QRES_MISSING, "a value is -2^31");
    qresRequire(!canRepeat || value !== this.last, "a repeat is a residual");
  }
  this.change = (value - this.last) | 0;
  this.last = value;
  if (this.count++ > 0) {
    this.history[1] = this.history[0];
    this.history[0] = this.change;
  }
  return value;
};

function qresDecodeRows(schema, coder) {
  var models = schema.columns.map(function (column) {
    return new QresModel(column.prior);
  });
  var rows = [];

  function decodeCell(model) {
    return model.cell(coder, models[model.other]);
  }

  do {
    qresRequire(rows.length < QRES_ROW_COUNT_MAX, "it has too many rows");
    rows.push(models.map(decodeCell));
  } while (!coder.bit(rows.length < 32 ? 256 : 64));
  return rows;
}

function qresLittleEndian(bytes) {
  return bytes.reduceRight(function (number, byte) {
    return 256 * number + byte;
  }, 0);
}

// Firmware may invert the lowest bit of a checksum or hash (2.3).
function qresMatches(schema, expected, found) {
  return found === expected || (found ^ expected) === schema.splits;
}

// Returns the integer rows, oldest first, and the age of the last (2 and 4).
function qresDecodeFrame(schema, bytes, warnings) {
  var headerSize = schema.group ? 3 : 2;
  var cycle = 8 * (schema.group + 1);
  var isMarked = bytes[headerSize] === QRES_MARK;
  var body = bytes.slice(headerSize + (isMarked ? 3 : 0));
  var coder = new QresCoder(body);
  var rows, age;

  qresRequire(bytes.length >= 3, "it is too short");
  qresRequire(bytes.length <= QRES_FRAME_MAX, "it is too long");
  if (schema.group) {
    qresRequire(bytes[1] < 256 - (256 % cycle), "its sequence is out of range");
    if (bytes[1] % (schema.group + 1) === schema.group) {
      return { rows: [], age: 0 }; // parity
    }
  }
  rows = qresDecodeRows(schema, coder);
  age = coder.number(QRES_PLAIN_ROW, 0);
  qresRequire(age <= 0xffff, "its age is out of range");
  if (isMarked) {
    qresRequire(
      coder.number(QRES_PLAIN_ROW, 0) <= 0xffffff,
      "its row number is out of range"
    );
    qresRequire(
      qresMatches(
        schema,
        qresHash(schema.hash, bytes.slice(0, headerSize).concat(body)) >>> 16,
        qresLittleEndian(bytes.slice(headerSize + 1, headerSize + 3))
      ),
      "its checksum is wrong"
    );
  } else {
    coder.bits(qresLog2(rows.length)); // of the row number
  }
  qresRequire(coder.isAtEnd(), "it does not end where its rows do");
  return { rows: rows, age: age };
}

// Returns milliseconds since 1970, or NaN. ECMAScript 5.1 parses only strings
// with exactly three decimals, and engines disagree about those without a zone.
function qresParseTime(time) {
  var parts;

  if (typeof time.getTime === "function") {
    return time.getTime();
  }
  parts = /^(.{10}T.{8})(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/.exec(time);
  if (!parts) {
    return NaN;
  }
  return Date.parse(
    parts[1] + "." + ((parts[2] || "") + "000").slice(0, 3) + parts[3]
  );
}

function qresMakeRow(schema, values, timeMs, arrivalMs) {
  var row = { time: new Date(Math.round(timeMs)).toISOString() };

  schema.columns.forEach(function (column, i) {
    var value = values[i];

    if (column.name === "time") {
      // The sensor's clock, unless it was not set (7.5).
      value = (value >>> 0) * column.multiplier * 1000;
      if (value >= 1e12 && value <= arrivalMs + 864e5) {
        row.time = new Date(value).toISOString();
      }
      return;
    }
    if (value !== null) {
      value = (value * column.multiplier) / column.divisor;
    }
    if (column.name === "__proto__") {
      // An assignment would change the prototype.
      Object.defineProperty(row, column.name, { value: value, enumerable: true });
    } else {
      row[column.name] = value;
    }
  });
  return row;
}

function qresMakeData(schema, frame, arrivalMs) {
  var last = frame.rows.length - 1;
  var data;

  function makeRow(values, i) {
    var timeMs = arrivalMs - (frame.age + last - i) * schema.periodMs;

    return qresMakeRow(schema, values, timeMs, arrivalMs);
  }

  data = last < 0 ? {} : makeRow(frame.rows[last], last);
  data.rows = frame.rows.map(makeRow); // also if a column has this name
  return data;
}

// A schema frame has no rows, but the hash of the sensor's schema (2.1).
function qresCheckSchema(bytes, warnings) {
  var hash = qresLittleEndian(bytes.slice(1));
  var isKnown = QRES_SCHEMAS.some(function (schema) {
    return qresMatches(schema, schema.hash, hash);
  });
  var hasExcess = QRES_SCHEMAS.some(function (schema) {
    return qresMatches(schema, schema.hash, (hash ^ 2) >>> 0);
  });

  if (hasExcess) {
    return {
      errors: ["the schema has more columns than QRES_UPLINK_COLUMNS allows"]
    };
  }
  if (isKnown) {
    return { data: { rows: [] }, warnings: warnings };
  }
  return {
    errors: [
      "the sensor has an unknown schema, so its rows may be decoded wrongly" +
        "; run qres uplink formatter with the sensor's exact schema text"
    ]
  };
}

function qresIsPiece(bytes) {
  return bytes[0] === 0 && bytes.length >= 3 && bytes.length !== 5;
}

// Returns the frame if the piece is a whole message, or else no bytes (2.2).
// A formatter has no memory, so it cannot join pieces.
function qresOpenPiece(bytes, warnings) {
  var rest = bytes.slice(4);

  if (
    bytes[1] < QRES_WHOLE ||
    qresHash(0, rest) >>> 16 !== qresLittleEndian(bytes.slice(2, 4))
  ) {
    warnings.push(
      "this is one piece of a frame that exceeded a packet; a formatter " +
        "cannot join pieces, so only qresd and qres uplink decode get its rows"
    );
    return [];
  }
  if (rest[0] !== 0) {
    return rest;
  }
  warnings.push(
    "rows that the sensor has dropped since boot: " +
      qresLittleEndian(rest.slice(1, 5))
  );
  return rest.slice(5);
}

function decodeUplink(input) {
  var bytes = Array.prototype.slice.call(input.bytes || []);
  var arrivalMs = input.recvTime ? qresParseTime(input.recvTime) : Date.now();
  var warnings = [];
  var schema, frame;

  if (qresIsPiece(bytes)) {
    bytes = qresOpenPiece(bytes, warnings);
  }
  if (bytes.length === 0) {
    return { data: { rows: [] }, warnings: warnings }; // or only MAC commands
  }
  if (bytes.length === 5 && bytes[0] === 0) {
    return qresCheckSchema(bytes, warnings);
  }
  schema = QRES_SCHEMAS.filter(function (candidate) {
    return candidate.check === bytes[0];
  })[0];
  if (!schema) {
    return {
      errors: [
        "no schema has the check byte 0x" +
          (256 + bytes[0]).toString(16).slice(1) +
          "; run qres uplink formatter with the sensor's exact schema text"
      ]
    };
  }
  if (isNaN(arrivalMs)) {
    warnings.push(
      "invalid recvTime '" + input.recvTime + "'; using the current time"
    );
    arrivalMs = Date.now();
  }
  try {
    frame = qresDecodeFrame(schema, bytes, warnings);
    return { data: qresMakeData(schema, frame, arrivalMs), warnings: warnings };
  } catch (error) {
    if (!(error instanceof QresInvalid)) {
      throw error;
    }
    return {
      errors: [
        "not a frame of the schema '" + schema.title + "': " + error.problem +
          "; check that the sensor uses exactly this schema text"
      ]
    };
  }
}
