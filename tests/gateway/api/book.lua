-- For wrk: each request reserves a suite of class C on voyage V, under a new id. BREAKWATER_TOKEN is the gateway's token.
-- With the argument "keys" (wrk ... URL -- keys), each also has an Idempotency-Key as long as a UUID, and a deadline.
local threads = 0

function setup(thread)
  threads = threads + 1
  thread:set("number", (os.time() % 1000000 * 100 + threads) * 10000000)
end

function init(args)
  has_keys = args[1] == "keys"
  local token = os.getenv("BREAKWATER_TOKEN")
  headers = {Authorization = token and "Bearer " .. token}
  if has_keys then headers["Breakwater-Deadline"] = os.date("!%Y-%m-%dT%H:%M:%SZ", os.time() + 600) end
end

function request()
  number = number + 1
  if has_keys then headers["Idempotency-Key"] = string.format('"%036.0f"', number) end
  return wrk.format("PUT", string.format("/v1/bookings/%.0f", number), headers, '{"voyage":"V","class":"C"}')
end
