-- wrk sends each request of a file once, and exits after the last response. A line has a path, an idempotency key or "-", and a
-- body. It prints the monotonic time of the first request, and how many responses were errors.
--     REQUESTS=FILE API_KEY=… wrk -t1 -d1h -s each_once.lua URL
local ffi = require("ffi")
ffi.cdef("int clock_gettime(int, long *);")
local CLOCK_MONOTONIC = 1
local requests, sent, answered, refused, begun_s = {}, -1, 0, 0, 0

local function now_s()
    local time = ffi.new("long[2]")
    ffi.C.clock_gettime(CLOCK_MONOTONIC, time)
    return tonumber(time[0]) + tonumber(time[1]) / 1e9
end

init = function()
    local headers = " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nAuthorization: Bearer " ..
        os.getenv("API_KEY") .. "\r\n"
    for line in io.lines(os.getenv("REQUESTS")) do
        local path, key, body = line:match("^(%S+) (%S+) (.*)$")
        local key_header = key == "-" and "" or "Idempotency-Key: " .. key .. "\r\n"
        requests[#requests + 1] = "POST " .. path .. headers .. key_header .. "Content-Length: " .. #body .. "\r\n\r\n" .. body
    end
end

request = function()
    sent = sent + 1
    if sent == 0 then -- wrk only checks the syntax of this one.
        return requests[1]
    elseif sent == 1 then
        begun_s = now_s()
    end
    return requests[sent] or "POST " -- An incomplete request keeps the connection idle.
end

response = function(status, _, body)
    answered = answered + 1
    if status >= 300 then
        refused = refused + 1
        io.stderr:write(refused == 1 and body .. "\n" or "")
    end
    if answered == #requests then
        print(string.format('RESULT {"begun_s": %.6f, "refused": %d}', begun_s, refused))
        os.exit(0)
    end
end
