// Turns the clients' requests, replies and answers into events like the replicas', so that a message diagram can draw
// them. A client's name stands where a replica's id would.

const isOfSlot = (event, slot) => event.type === "reply" && event.slot === slot;
const requestKeyOf = ({ client, digest }) => `${client} ${digest}`;

function sendAndEnd(event) {
  const { type: kind, client, replica, fault, t, n } = event;
  const [from, to] = kind === "request" ? [client, replica] : [replica, client];
  const message = {
    kind,
    author: from,
    request: event.digest,
    answer: event.answer,
    detail: event.answer?.split(":")[0] ?? "",
    view: 0,
    slot: event.slot ?? null,
    digest: "",
    slots: [],
    digests: [],
    t,
    n,
  };

  const sent = { ...message, type: "sent", replica: from, peer: to, lie: event.lie ?? "", fault };
  if (!fault.startsWith("dropped"))
    return [sent, { ...message, type: "arrived", replica: to, peer: from, t: t + event.delay_ms }];
  return [
    { ...sent, fault: "" },
    { ...sent, type: "lost", why: fault },
  ];
}

// A request has no slot. It is drawn in the slot of its replies, and in the whole run if it falls in that time.
export function clientEventsOf({ clientEvents, answers }, topic) {
  const belongs = topic.parts
    ? (event) => event.type === "request" && topic.from <= event.t && event.t <= topic.last
    : (event) => isOfSlot(event, topic.slot);
  const requests = new Set(clientEvents.filter(belongs).map(requestKeyOf));
  const messages = clientEvents.filter(
    (event) => requests.has(requestKeyOf(event)) && (topic.parts || event.type === "request" || belongs(event)),
  );

  const heard = answers.filter(({ t, slot }) =>
    topic.parts ? topic.from < t && t <= topic.last : slot === topic.slot,
  );
  return [...messages.flatMap(sendAndEnd), ...heard];
}

// All that was sent in a run: between replicas, and to and from clients.
export const allSends = (log) =>
  [...[...log.topics.keys()].flatMap((key) => log.eventsOf(key)), ...log.clientEvents.flatMap(sendAndEnd)].filter(
    ({ type }) => type === "sent",
  );
