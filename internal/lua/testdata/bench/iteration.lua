local list, map, sum = {}, {}, 0
for i = 1, 1000 do list[i], map["k" .. i] = i, i end
for _ = 1, 200 do
  for _, v in ipairs(list) do sum = sum + v end
  for _, v in pairs(map) do sum = sum + v end
end
return sum
