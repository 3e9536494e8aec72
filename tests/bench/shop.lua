-- An order service as a shop would build it: this script in nginx, the stock in Redis. path_rival.py starts both.
local json, redis = require "cjson.safe", require "nginx.redis" -- elsewhere: resty.redis
local sold_out = ngx.shared.sold_out

local function answer(status, body)
    ngx.status = status
    ngx.header.content_length = #body
    return ngx.print(body)
end

local function unavailable(why)
    ngx.log(ngx.ERR, why)
    return answer(503, '{"code":"UNAVAILABLE"}')
end

-- Ids go into rows for COPY.
local function is_id(value)
    return type(value) == "string" and not ngx.re.find(value, "[^\\w-]", "jo")
end

-- port: of Redis; script: the hash of the order's script there.
local function order(port, script)
    ngx.req.read_body()
    local body = json.decode(ngx.req.get_body_data() or "")
    local line = type(body) == "table" and type(body.lines) == "table" and body.lines[1]
    if type(line) ~= "table" then return answer(400, '{"code":"MALFORMED"}') end
    local sale, sku, user = body.sale_id, line.sku, body.user_id or "buyer" -- a real one would check the buyer's token
    if not (is_id(sale) and is_id(sku) and is_id(user)) then return answer(400, '{"code":"MALFORMED"}') end
    -- Most of a crowd comes too late: Redis need not hear of them. Units that come back are seen after a tenth of a second.
    if sold_out:get(sku) then return answer(409, '{"code":"SOLD_OUT"}') end

    local client = redis:new()
    client:set_timeout(2000)
    local connected, failure = client:connect("127.0.0.1", port)
    if not connected then return unavailable(failure) end
    local id, refused = client:evalsha(script, 3, "stock:" .. sku, "buyers:" .. sku, "orders", user,
        "\t" .. user .. "\t" .. sale .. "\tpending_payment\t1999\tEUR\t" .. ngx.utctime() .. "Z", "\t1\t" .. sku .. "\t1\t1999")
    if not id then return unavailable(refused) end
    client:set_keepalive(60000, 512)
    if id == -1 then
        sold_out:set(sku, true, 0.1)
        return answer(409, '{"code":"SOLD_OUT"}')
    end
    if id == -2 then return answer(409, '{"code":"ONE_FOR_EACH_USER"}') end
    return answer(201, '{"order_id":"' .. id .. '","status":"pending_payment"}')
end

return { order = order }
