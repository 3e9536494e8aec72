-- wrk's carts for carts.py: each is reserved, and confirmed with the next free connection.
--     SALE=… API_KEY=… SKUS=100000 LINES_MIN=1 LINES_MAX=10 HOT=0 CONFIRM=1 wrk -s carts.lua URL
dofile(debug.getinfo(1).source:match("@(.*/)") .. "result.lua")
local sale, skus = os.getenv("SALE"), tonumber(os.getenv("SKUS"))
local lines_min, lines_max = tonumber(os.getenv("LINES_MIN")), tonumber(os.getenv("LINES_MAX"))
local has_hot_sku = os.getenv("HOT") == "1"
local headers = " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nAuthorization: Bearer " ..
    os.getenv("API_KEY") .. "\r\n"
local carts, confirmations = 0, {}
math.randomseed(os.time())

local function post(path, more_headers, body)
    return "POST " .. path .. headers .. more_headers .. "Content-Length: " .. #body .. "\r\n\r\n" .. body
end

local function reserve()
    local lines = {}
    for i = 1, math.random(lines_min, lines_max) do
        local sku = (i == 1 and has_hot_sku) and 0 or math.random(skus)
        lines[i] = '{"sku":"sku-' .. sku .. '","quantity":1,"unit_price":1999}'
    end
    carts = carts + 1
    return post("/v1/orders", "Idempotency-Key: " .. sale .. "-" .. carts .. "\r\n",
        '{"sale_id":"' .. sale .. '","user_id":"u' .. math.random(1000000) .. '","lines":[' .. table.concat(lines, ",") .. "]}")
end

request = function()
    return table.remove(confirmations) or reserve()
end

if os.getenv("CONFIRM") == "1" then
    response = function(status, _, body)
        if status == 201 then
            local order, amount = body:match('"order_id":"(%w+)"'), body:match('"amount":(%d+)')
            table.insert(confirmations, post("/v1/orders/" .. order .. "/pay", "",
                '{"payment_id":"p' .. order .. '","amount":' .. amount .. ',"currency":"EUR"}'))
        end
    end
end
