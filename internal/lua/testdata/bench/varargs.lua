local function pair(...) local a, b = ... return b, a end
local function forward(...) return pair(...) end
local sum = 0
for i = 1, 200000 do
  local a, b = forward(i, 1)
  sum = sum + a + b
end
return sum
