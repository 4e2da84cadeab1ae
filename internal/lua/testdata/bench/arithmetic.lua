local sum = 0
for i = 1, 1000000 do
  if i % 3 == 0 then sum = sum + i * 2 else sum = sum - 1 end
end
return sum
