local t, sum = {}, 0
for i = 1, 100000 do t[#t + 1] = i end
for _ = 1, 5 do
  for i = 1, #t do sum = sum + t[i] end
end
return sum
