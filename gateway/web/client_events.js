// Turns the clients' requests, replies and answers into events like the replicas', so that a message diagram can draw
// them. A client's name stands where a replica's id would.

const isOfSlot = (event, slot) => event.type === "reply" && event.slot === slot;
const requestKeyOf = ({ client, digest }) => `${client} ${digest}`;

function sendAndEnd(event) {
  const { type: kind, client, replica, rule, effect, t, n } = event;
  const [from, to] = kind === "request" ? [client, replica] : [replica, client];
  const message = {
    kind,
    author: from,
    request: event.digest,
    answer: event.answer,
    detail: event.outcome ?? "",
    view: 0,
    slot: event.slot ?? null,
    digest: "",
    slots: [],
    digests: [],
    t,
    n,
  };

  const sent = { ...message, type: "sent", replica: from, peer: to, lie: event.lie ?? "", rule, effect };
  if (effect !== "dropped")
    return [sent, { ...message, type: "arrived", replica: to, peer: from, t: t + event.delay_ms }];
  return [
    { ...sent, rule: 0, effect: "" },
    { ...sent, type: "lost", why: event.fault },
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
