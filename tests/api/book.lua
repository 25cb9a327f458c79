-- For wrk: each request reserves a suite of class C on voyage V, under a new number.
local number = os.time() * 100000

function request()
  number = number + 1
  return wrk.format("PUT", string.format("/v1/bookings/%.0f", number), nil, '{"voyage":"V","class":"C"}')
end
