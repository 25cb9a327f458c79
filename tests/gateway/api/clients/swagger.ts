// A site that books through the client of swagger-typescript-api.
import { Api, type Event } from "./client/Api";

export async function run(baseUrl: string, token: string) {
  const { v1 } = new Api({ baseUrl, securityWorker: () => ({ headers: { Authorization: `Bearer ${token}` } }) });
  await v1.putClass("swagger", "C", { suites: 1 });

  const body = { voyage: "swagger", class: "C", hold_s: 600 };
  const headers = { "Idempotency-Key": "swagger", "Breakwater-Deadline": new Date(Date.now() + 600_000).toISOString() };
  await v1.putBooking("swagger", body, { headers });
  const repeat = await v1.putBooking("swagger", body, { headers });
  const refusal = await v1
    .bookParty({ voyages: ["swagger"], class: "C", bookings: ["a", "b"] })
    .catch((error) => error);
  const confirmed = await v1.confirmBooking("swagger");

  const booking = await v1.getBooking("swagger", { after: confirmed.data.slot });
  const receipt = await v1.getReceipt("swagger", {}, { format: "blob" });
  const feed = await v1.getChanges({ after: `${repeat.data.slot}`, follow: false }, { format: "blob" });
  const lines = (await feed.data.text()).trim().split("\n");
  return {
    replayed: repeat.headers.get("Idempotent-Replayed"),
    reason: refusal.error.reason,
    state: booking.data.state,
    receipt: [...new Uint8Array(await receipt.data.arrayBuffer())],
    events: lines.map((line) => (JSON.parse(line) as Event).type),
  };
}
