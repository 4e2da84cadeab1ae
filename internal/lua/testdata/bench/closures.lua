local sum = 0
for i = 1, 200000 do
  local function add(x) return x + i end
  sum = add(sum)
end
return sum
