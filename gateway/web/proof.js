// Checks evidence in the viewer's browser. It believes only the signed bytes, and the keys of the group.

const TAG = "breakwater/1",
  STATEMENT_BYTES = 102,
  MEMBER = 1; // crypto/statement.hpp has the layout
const KINDS = { 2: "proposal", 3: "prepare vote", 4: "commit vote", 5: "checkpoint", 6: "view change", 7: "new view" };

const bytesOf = (hex) =>
  Uint8Array.from(/^([0-9a-f]{2})+$/.test(hex) ? hex.match(/../g) : [], (pair) => parseInt(pair, 16));

function read(hex) {
  const bytes = bytesOf(hex),
    numbers = new DataView(bytes.buffer);
  if (bytes.length !== STATEMENT_BYTES || String.fromCharCode(...bytes.slice(0, 12)) !== TAG) return null;
  if (!KINDS[bytes[12]] || bytes[45] !== MEMBER) return null;
  return {
    bytes,
    kind: KINDS[bytes[12]],
    group: hex.slice(26, 90),
    signer: numbers.getUint32(46, true),
    view: numbers.getBigUint64(54, true),
    slot: numbers.getBigUint64(62, true),
    digest: hex.slice(140),
  };
}

// Whether two signed statements contradict each other, by the rule of pbft/evidence/evidence.cpp.
function contradict(a, b) {
  if (!b || a.view !== b.view) return false;
  if (a.kind === b.kind && (a.kind === "view change" || a.kind === "new view"))
    return a.digest !== b.digest || a.slot !== b.slot;
  const leadsTo = (x, y) => y.kind === "commit vote" && (x.kind === "proposal" || x.kind === "prepare vote");
  return (a.kind === b.kind || leadsTo(a, b) || leadsTo(b, a)) && a.slot === b.slot && a.digest !== b.digest;
}

// The other kinds of evidence need a message body that the page does not get, so it checks only the statements' kinds.
const WITH_BODY = new Map([
  ["hidden_prepared", "commit vote,view change"],
  ["forged_request", "proposal"],
  ["bad_view_change", "view change"],
  ["bad_new_view", "new view"],
]);

// Returns "valid", "invalid", or why it cannot be checked: "no key" or "no Ed25519".
async function verify(statement, key, signature) {
  if (!key) return "no key";
  if (!crypto.subtle) return "no Ed25519";
  try {
    const imported = await crypto.subtle.importKey("raw", bytesOf(key), "Ed25519", false, ["verify"]);
    return (await crypto.subtle.verify("Ed25519", imported, bytesOf(signature), statement.bytes)) ? "valid" : "invalid";
  } catch (error) {
    return error.name === "NotSupportedError" ? "no Ed25519" : "invalid";
  }
}

// Returns null if the evidence is false. Otherwise `isProof` says whether the signatures alone convict.
export async function check(event, groups) {
  const statements = event.statements.slice(0, 2).map(read),
    [first] = statements;
  const fits = (statement) => statement && statement.signer === event.accused && statement.group === first?.group;
  if (!first || !statements.every(fits)) return null;
  const group = groups.get(first.group),
    key = group?.keys[group.members.indexOf(event.accused)];
  if (group && !group.members.includes(event.accused)) return null;
  for (const [at, statement] of statements.entries()) {
    statement.signature = event.signatures[at] ?? "";
    statement.checked = await verify(statement, key, statement.signature);
    if (statement.checked === "invalid") return null;
  }
  const areInConflict = contradict(...statements),
    kinds = statements.map((statement) => statement.kind).join();
  if (!areInConflict && WITH_BODY.get(event.kind) !== kinds) return null;
  const isProof = areInConflict && statements.every((statement) => statement.checked === "valid");
  return { statements, areInConflict, isProof, kind: areInConflict ? kinds : event.kind };
}
