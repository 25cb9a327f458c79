// Checks a receipt. The gateway puts this file inside receipt.html, which must work alone, so it imports nothing.
const TRUST = JSON.parse(document.getElementById("trust").textContent);
const ENGINES = JSON.parse(document.getElementById("engines").textContent);

// --- BLAKE2b-256 (RFC 7693), which browsers lack

const IV = [
  0x6a09e667f3bcc908n,
  0xbb67ae8584caa73bn,
  0x3c6ef372fe94f82bn,
  0xa54ff53a5f1d36f1n,
  0x510e527fade682d1n,
  0x9b05688c2b3e6c1fn,
  0x1f83d9abfb41bd6bn,
  0x5be0cd19137e2179n,
];
const SIGMA = [
  "0123456789abcdef",
  "ea489fd61c02b753",
  "b8c052fdae367194",
  "7931dcbe265a40f8",
  "905724afe1bc683d",
  "2c6a0b834d75fe19",
  "c51fed4a0763928b",
  "db7ec13950f4862a",
  "6fe9b308c2d714a5",
  "a2847615fb9e3cd0",
];
const LANES = [
  [0, 4, 8, 12],
  [1, 5, 9, 13],
  [2, 6, 10, 14],
  [3, 7, 11, 15],
  [0, 5, 10, 15],
  [1, 6, 11, 12],
  [2, 7, 8, 13],
  [3, 4, 9, 14],
];

function blake2b(bytes) {
  const state = BigUint64Array.from(IV),
    turn = (x, by) => (x >> by) | (x << (64n - by));
  state[0] ^= 0x01010020n;
  for (let at = 0; at === 0 || at < bytes.length; at += 128) {
    const block = new Uint8Array(128),
      words = new DataView(block.buffer),
      v = BigUint64Array.of(...state, ...IV);
    block.set(bytes.subarray(at, at + 128));
    v[12] ^= BigInt(Math.min(at + 128, bytes.length));
    if (at + 128 >= bytes.length) v[14] = ~v[14];
    for (let round = 0; round < 12; ++round) {
      for (let step = 0; step < 16; ++step) {
        const [a, b, c, d] = LANES[step >> 1];
        v[a] += v[b] + words.getBigUint64(8 * parseInt(SIGMA[round % 10][step], 16), true);
        v[d] = turn(v[d] ^ v[a], step % 2 ? 16n : 32n);
        v[c] += v[d];
        v[b] = turn(v[b] ^ v[c], step % 2 ? 63n : 24n);
      }
    }
    for (let i = 0; i < 8; ++i) state[i] ^= v[i] ^ v[i + 8];
  }
  return join(...[...state.slice(0, 4)].map((word) => number(word, 8)));
}

// --- bytes; docs/integrate/proofs.md has the layouts

const utf8 = (text) => new TextEncoder().encode(text);
const hex = (bytes) => [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
const unhex = (text) => Uint8Array.from(text.match(/../g), (pair) => parseInt(pair, 16));
const number = (value, size) =>
  Uint8Array.from({ length: size }, (_, i) => Number((BigInt(value) >> BigInt(8 * i)) & 255n));
const join = (...parts) => Uint8Array.from(parts.flatMap((part) => [...part]));
const hash = (domain, first, second) =>
  blake2b(join([domain.length], utf8(domain), second ? number(first.length, 8) : [], first, second ?? []));
const statement = (kind, name, signer, slot, digest) =>
  join(utf8("breakwater/1"), [kind], unhex(name), [1], number(signer, 8), number(0, 8), number(slot, 8), digest);
const REPLY = 8,
  END_VOTE = 9,
  DAMAGED = "This file is not a receipt, or it was changed.";

class Refusal extends Error {}
function need(holds, why = DAMAGED) {
  if (!holds) throw new Refusal(why);
}

class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }
  raw(size) {
    need(size <= this.bytes.length - this.at);
    this.at += size;
    return this.since(this.at - size);
  }
  big(size) {
    return this.raw(size).reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  }
  u8() {
    return this.raw(1)[0];
  }
  u32() {
    return Number(this.big(4));
  }
  blob() {
    return this.raw(this.u32());
  }
  text() {
    return new TextDecoder().decode(this.blob());
  }
  varint() {
    const byte = this.u8();
    return byte < 128 ? byte : byte - 128 + 128 * this.varint();
  }
  name() {
    return new TextDecoder().decode(this.raw(this.varint()));
  }
  list(item, count = this.u32()) {
    need(count <= this.bytes.length);
    return Array.from({ length: count }, item);
  }
  since(from) {
    return this.bytes.subarray(from, this.at);
  }
  skips(magic) {
    return hex(this.bytes.subarray(this.at, this.at + magic.length)) === hex(utf8(magic)) && this.raw(magic.length);
  }
}

// --- the proof

const engineOf = (config) => ENGINES.find(({ name }) => name === config.engine) ?? need(false);
const quorumsOf = (config) => engineOf(config).sizes[Object.keys(config.keys).length] ?? need(false);

async function needSigned(config, votes, kind, slot, digest) {
  for (const [i, [signer, signature]] of votes.entries()) {
    need(isKey(config.keys[signer]) && (i === 0 || signer > votes[i - 1][0]));
    const key = await crypto.subtle.importKey("raw", unhex(config.keys[signer]), "Ed25519", false, ["verify"]);
    need(
      await crypto.subtle.verify("Ed25519", key, signature, statement(kind, config.name, signer, slot, digest)),
      "A signature does not hold. The file was changed, or it comes from another group.",
    );
  }
}

const ID_LIMIT = 64,
  LAST_STANDING = 2;
const isKey = (key) => key !== undefined && /[^0]/.test(key); // a vacant place has zeros

function readMember(input) {
  const id = input.u8(),
    standing = input.big(3);
  need(id < ID_LIMIT && standing <= LAST_STANDING);
  input.blob(); // the host
  input.raw(4); // its ports
  const key = hex(input.raw(32));
  input.raw(32); // the transport key
  return [id, key];
}

function readConfiguration(input) {
  const config = { number: input.u32(), engine: input.text() };
  input.raw(4 + 8 * TRUST.settings); // with the protocol version
  const firstLeader = input.u32(),
    members = input.list(() => readMember(input));
  config.keys = Object.fromEntries(members);

  const keys = Object.values(config.keys).filter(isKey);
  need(members.every(([id], i) => i === 0 || id > members[i - 1][0]));
  need(firstLeader in config.keys && new Set(keys).size === keys.length);
  return config;
}

// Verifies one reconfiguration: the members of each configuration sign the next one.
async function followReconfiguration(input, config, known) {
  const from = input.at,
    previous = hex(input.raw(32)),
    base = input.big(8);
  input.raw(32);
  const next = { ...readConfiguration(input), base };
  next.name = hex(hash("configuration", input.since(from)));
  const votes = input.list(() => [input.u32(), input.raw(64)]);
  need(
    previous === config.name && base > BigInt(config.base) && (!known || known.name === next.name),
    "This receipt is not from the history of this group, or it was changed.",
  );
  need(votes.length >= quorumsOf(config).quorum && next.number === config.number + 1);
  await needSigned(config, votes, END_VOTE, base, unhex(next.name));
  return next;
}

function rootOver(leaf, index, leaves, siblings) {
  need(index < leaves);
  let digest = hash("merkle-leaf", join(number(index, 4), number(leaves, 4)), leaf);
  for (let last = leaves - 1; last > 0; last >>>= 1, index >>>= 1) {
    if (index % 2 === 0 && index === last) continue;
    need(siblings.length > 0);
    digest = index % 2 ? hash("merkle-node", siblings.shift(), digest) : hash("merkle-node", digest, siblings.shift());
  }
  need(siblings.length === 0);
  return digest;
}

async function check(bytes) {
  const input = new Reader(bytes);
  let config = TRUST.configurations[0],
    followed = 0;
  if (input.skips("breakwater-chain/1\n")) {
    const reconfigurations = input.u32();
    need(reconfigurations > 0);
    while (followed < reconfigurations)
      config = await followReconfiguration(input, config, TRUST.configurations[++followed]);
  }
  need(input.skips("breakwater-receipt/1\n") && engineOf(config).signs);
  const asker = input.raw(4 + 8),
    body = input.blob(),
    from = input.at,
    results = input.list(() => input.blob());
  const leaf = hash("result", join(asker, hash("request", body), input.since(from)));
  const root = rootOver(
    leaf,
    input.u32(),
    input.u32(),
    input.list(() => input.raw(32)),
  );
  const signed = input.raw(102),
    slot = new Reader(signed.subarray(62)).big(8);
  const votes = input.list(() => [input.u32(), input.u32() === 0 ? input.raw(64) : need(false)]);
  need(hex(signed.subarray(13, 45)) === config.name, "This receipt comes from another group, or it was changed.");
  need(
    input.at === bytes.length &&
      hex(signed) === hex(statement(REPLY, config.name, 0, slot, root)) &&
      votes.length === quorumsOf(config).faults + 1,
  );
  const ended = TRUST.configurations[followed + 1];
  need(
    slot > BigInt(config.base) && (!ended || slot <= BigInt(ended.base)),
    "Its signers were not in charge of that slot.",
  );
  await needSigned(config, votes, REPLY, slot, root);
  return { config, signers: votes.length, ...outcomesOf(body, results, slot) };
}

// --- what it says; core/sessions/call.cpp and booking/results.cpp have the layouts

const CALL_HEADER = 0x85,
  EXECUTED = 0,
  REPEATED = 1,
  RESULTS_DROPPED = 2;
const GUARD = 7,
  CANCEL = 5,
  BOOKING = 2,
  PARTY = 8,
  WAITS = 9;
const STATES = ["cancelled", "held", "reserved", "confirmed"];

function kindOf(command) {
  const input = new Reader(command),
    kind = input.u8();
  if (kind !== GUARD) return kind;
  const given = input.u8();
  if (given & 1) input.raw(input.varint() + 8);
  if (given & 2) input.raw(8);
  return input.u8();
}

// Returns how many of the next `left` commands belong to this call header, or 0 if it is an ordinary command.
function sizeOfCall(command, left) {
  if (command[0] !== CALL_HEADER || command.length < 15) return 0;
  const input = new Reader(command.subarray(1)),
    size = Number(input.big(2)),
    [, keyBytes] = [input.raw(8), input.u32()];
  return keyBytes <= 255 && command.length === 15 + keyBytes && size <= left ? size : 0;
}

// A client's number is signed. Its name is not, so it comes from this page.
const ownerLine = (id) => `It belongs to ${TRUST.desks[id] ?? `client number ${id}`}.`;

function bookingLine(input) {
  const id = input.name(),
    voyages = input.list(() => input.name(), input.varint()),
    suite = input.name(),
    [, owner] = [input.name(), input.u32()];
  const start = `Booking ${id}: voyage${voyages.length === 1 ? "" : "s"} ${voyages.join(", ")}, suite ${suite}`,
    state = STATES[input.u8()];
  const until = input.u8() ? new Date(Number(input.big(8) / 1000n)) : null;
  if (state !== "held") return { text: `${start}, ${state}. ${ownerLine(owner)}`, hasSuite: state !== "cancelled" };
  const hasSuite = until > new Date();
  return {
    text: `${start}, held until ${until.toUTCString()}.${hasSuite ? "" : " That time has passed."} ${ownerLine(owner)}`,
    hasSuite,
  };
}

// A refusal shows a booking only if its sender has exactly that booking already.
function linesOf(command, result) {
  const input = new Reader(result),
    [accepted, , view] = result.length < 3 ? [] : input.raw(3);
  if (accepted <= 1 && view === BOOKING) return [bookingLine(input)];
  if (accepted <= 1 && view === PARTY) return input.list(() => bookingLine(input));
  if (accepted <= 1 && view === WAITS) {
    const start = `Booking ${input.name()}: voyage ${input.name()}, waitlist of class ${input.name()}`,
      owner = ownerLine(input.u32());
    return [
      kindOf(command) === CANCEL
        ? `${start}, cancelled. ${owner}`
        : `${start}, place ${input.u32()}. It has no suite yet. ${owner}`,
    ];
  }
  return [
    accepted === 0
      ? "The request was refused. This receipt proves no booking."
      : "This request was not about one booking.",
  ];
}

function commandsOf(body) {
  const request = new Reader(body),
    head = request.u32(),
    hasBit = (bit) => (head >>> bit) & 1;
  if (hasBit(31)) need(request.big(8) > 0); // the nonce
  if (hasBit(30)) need(request.u32() > 0 && request.raw(32)); // the version of the key, and the key
  if (hasBit(29)) need(request.raw(request.u8()).length > 0); // the requests that it acknowledges

  const commands = request.list(() => request.blob(), head & 0x1fffffff);
  need(request.at === body.length);
  return commands;
}

// A repeated call shows the results of its first attempt, and so an earlier slot.
function outcomesOf(body, results, slot) {
  const commands = commandsOf(body),
    lines = [];
  need(commands.length === results.length && commands.length > 0);
  for (let at = 0; at < commands.length; ++at) {
    const size = sizeOfCall(commands[at], commands.length - at - 1),
      call = new Reader(results[at]);
    const status = size > 0 ? call.u8() : EXECUTED;
    if (status === EXECUTED) {
      for (let i = size > 0 ? 1 : 0; i <= size; ++i) lines.push(...linesOf(commands[at + i], results[at + i]));
    } else if (status === REPEATED) {
      const firstSlot = call.big(8),
        first = call.list(() => call.blob());
      need(first.length === size);
      if (firstSlot < slot) slot = firstSlot;
      lines.push(...first.flatMap((result, i) => linesOf(commands[at + 1 + i], result)));
    } else {
      const what =
        status === RESULTS_DROPPED ? "An earlier attempt ran, but its result was not kept" : "This attempt did not run";
      lines.push(`${what}. This receipt proves no booking.`);
    }
    at += size;
  }
  return { slot, lines };
}

// --- the page

const verdict = document.getElementById("verdict"),
  chooser = document.getElementById("file");
const MAX_BYTES = 16 << 20;

function show(title, look, lines) {
  const element = (tag, textContent) => Object.assign(document.createElement(tag), { textContent });
  verdict.className = look;
  verdict.replaceChildren(element("h2", title), ...lines.map((line) => element("p", line)));
}

async function showVerdict(file) {
  if (!crypto.subtle)
    return show("This page cannot check it here", "refused", ["Save the page, and open the saved file."]);
  try {
    need(file.size <= MAX_BYTES);
    const { slot, config, signers, lines } = await check(new Uint8Array(await file.arrayBuffer()));
    const isSuite = lines.every((line) => line.hasSuite);
    show(
      isSuite ? "The receipt is genuine" : "The receipt is genuine, but it shows no suite of yours",
      isSuite ? "valid" : "other",
      [
        ...lines.map((line) => line.text ?? line),
        `This was true at slot ${slot}, which is one step in the group's log. ` +
          `The booking may have been changed or cancelled since.`,
        `${signers} of ${Object.keys(config.keys).length} servers signed it, in configuration ${config.number}. ` +
          `That is proof unless more than ${quorumsOf(config).faults} of them lied.`,
      ],
    );
  } catch (error) {
    if (error instanceof Refusal) show("The receipt is refused", "refused", [error.message]);
    else if (["NotFoundError", "NotReadableError"].includes(error.name))
      show("This file cannot be read", "refused", ["Choose it again."]);
    else
      show("This browser cannot check it", "refused", [
        "It needs Ed25519 signatures; try a newer browser.",
        error.message,
      ]);
  }
}

// One at a time, so that a slow check cannot overwrite the verdict on a later file.
let checks = Promise.resolve();
chooser.addEventListener("change", () => {
  const [file] = chooser.files;
  if (!file) return;
  chooser.value = ""; // or the browser would report no change when the same file is chosen again
  checks = checks.then(() => {
    document.getElementById("checked").textContent = `Checked file: ${file.name}`;
    verdict.className = "";
    verdict.replaceChildren();
    return showVerdict(file);
  });
});
document.getElementById("group").textContent = TRUST.configurations[0].name;
