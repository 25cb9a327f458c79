// @hey-api/openapi-ts 0.95.0 takes application/jsonl for one JSON document, so the feed needs `parseAs`.
// A site that books through the client and the validators of @hey-api/openapi-ts.
import * as api from "./client";
import { client } from "./client/client.gen";
import { zEvent, zProblem } from "./client/zod.gen";

export async function run(baseUrl: string, token: string) {
  client.setConfig({ baseUrl, auth: token });
  const throwOnError = true;
  await api.putClass({ path: { voyage: "hey", suite_class: "C" }, body: { suites: 1 }, throwOnError });

  const path = { booking: "hey" };
  const body = { voyage: "hey", class: "C", hold_s: 600 };
  const headers = { "Idempotency-Key": "hey", "Breakwater-Deadline": new Date(Date.now() + 600_000).toISOString() };
  await api.putBooking({ path, body, headers, throwOnError });
  const repeat = await api.putBooking({ path, body, headers, throwOnError });
  const refusal = await api.bookParty({ body: { voyages: ["hey"], class: "C", bookings: ["a", "b"] } });
  const confirmed = await api.confirmBooking({ path, throwOnError });

  const booking = await api.getBooking({ path, query: { after: confirmed.data.slot }, throwOnError });
  const receipt = await api.getReceipt({ path, throwOnError });
  const feed = await api.getChanges({
    query: { after: `${repeat.data.slot}`, follow: false },
    parseAs: "blob",
    throwOnError,
  });
  const lines = (await feed.data.text()).trim().split("\n");
  return {
    replayed: repeat.response.headers.get("Idempotent-Replayed"),
    reason: zProblem.parse(refusal.error).reason,
    state: booking.data.state,
    receipt: [...new Uint8Array(await receipt.data.arrayBuffer())],
    events: lines.map((line) => zEvent.parse(JSON.parse(line)).type),
  };
}
