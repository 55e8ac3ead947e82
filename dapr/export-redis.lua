-- Prints the Dapr state under a key pattern as JSON Lines. See "Moving from Redis" in src/docs/state-store.md.
local digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
local function base64(group)
  local a, b, c = group:byte(1, 3)
  local bits, text = a * 65536 + (b or 0) * 256 + (c or 0), ''
  for i = 0, #group do
    local digit = math.floor(bits / 64 ^ (3 - i)) % 64 + 1
    text = text .. digits:sub(digit, digit)
  end
  return text .. ('='):rep(3 - #group)
end
local now, lines = redis.call('TIME')[1], {}
for _, key in ipairs(redis.call('KEYS', ARGV[1])) do
  local value = 'data:application/vnd.daprdynamo.state;base64,' .. redis.call('HGET', key, 'data'):gsub('..?.?', base64)
  local ttl = redis.call('TTL', key)
  lines[#lines + 1] = cjson.encode({key = key, value = value, expiresAt = ttl >= 0 and now + ttl or nil})
end
return lines
