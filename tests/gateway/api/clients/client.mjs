// Calls each URL in the ways that Node offers, and prints one line for each answer.
//   node client.mjs TOKEN URL...
import { randomUUID } from "node:crypto";
import http from "node:http";

const [token, ...urls] = process.argv.slice(2);
const headers = { Authorization: `Bearer ${token}` },
  pieces = ['{"voyage":"V",', '"class":"C"}'];

function putWithHttp(url, more = {}) {
  return new Promise((resolve, reject) => {
    const request = http.request(`${url}/v1/bookings/${randomUUID()}`, {
      method: "PUT",
      headers: { ...headers, ...more },
    });
    const send = () => {
      for (const piece of pieces) request.write(piece);
      request.end();
    };
    request.on("response", (response) => resolve(response.resume().statusCode)).on("error", reject);
    if (more.Expect) request.on("continue", send);
    else send();
  });
}

for (const url of urls) {
  console.log(url, "http", await putWithHttp(url));
  console.log(url, "http with Expect", await putWithHttp(url, { Expect: "100-continue" }));

  // The feed is open before the booking is made, so its event arrives only if nothing buffers the stream.
  const feed = await fetch(`${url}/v1/changes`, { headers: { ...headers, Accept: "text/event-stream" } }),
    id = randomUUID();
  const body = new Blob(pieces).stream();
  console.log(
    url,
    "fetch",
    (await fetch(`${url}/v1/bookings/${id}`, { method: "PUT", headers, body, duplex: "half" })).status,
  );
  let text = "";
  for await (const piece of feed.body.pipeThrough(new TextDecoderStream())) {
    text += piece;
    if (text.includes(id)) break;
  }
  console.log(url, "feed", text.includes(id));
}
process.exit(0);
