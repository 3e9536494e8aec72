-- wrk's orders for a holdfast gateway: each under its own key, by its own user. The other yardstick beside
-- holdfast-bench: what drives the nginx ceiling drives us, too.
--     SALE=… SKU=… API_KEY=… wrk -s orders.lua URL      (without SALE: the constant answer of nginx)
--     SALE=… SKU=… USER_TOKEN=… wrk -s orders.lua URL   as the page of a buyer who presses again and again
--     RATE=20000 … wrk -s orders.lua URL                so many a second, whatever the answers, as far as the connections go
--     PIPELINE=16 … wrk -s orders.lua URL               so many at a time on each connection
dofile(debug.getinfo(1).source:match("@(.*/)") .. "result.lua")
local sale, sku, key = os.getenv("SALE") or "s1", os.getenv("SKU") or "sku", os.getenv("API_KEY")
local token = os.getenv("USER_TOKEN")
local run = string.format("w%d-%d", os.time(), math.random(1, 1000000000))
local n, failed = 0, 0
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
if token or key then wrk.headers["Authorization"] = "Bearer " .. (token or key) end
if token then wrk.headers["Holdfast-First-Try"] = "1" end
local order = function()
    n = n + 1
    wrk.headers["Idempotency-Key"] = '"' .. run .. "-" .. n .. '"'
    local user = token and "" or ',"user_id":"u' .. n % 1000000 .. '"'
    return wrk.format(nil, "/v1/orders", nil, '{"sale_id":"' .. sale .. '"' .. user ..
        ',"lines":[{"sku":"' .. sku .. '","quantity":1}]}')
end
local pipeline = tonumber(os.getenv("PIPELINE") or "1")
request = pipeline == 1 and order or function()
    local orders = {}
    for i = 1, pipeline do orders[i] = order() end
    return table.concat(orders)
end
local rate = tonumber(os.getenv("RATE") or "0")
if rate > 0 then
    local ffi = require "ffi"
    ffi.cdef "typedef struct { long s, ns; } moment; int clock_gettime(int clock, moment *now);"
    local now = ffi.new "moment"
    local now_ms = function()
        ffi.C.clock_gettime(1, now) -- CLOCK_MONOTONIC
        return tonumber(now.s) * 1e3 + tonumber(now.ns) / 1e6
    end
    local due_ms = now_ms()
    delay = function()
        due_ms = due_ms + 1e3 / rate
        return math.max(0, math.floor(due_ms - now_ms()))
    end
end
