local n = 0
for i = 1, 300000 do
  if type(i) == "number" and ("abc"):len() == 3 then n = n + 1 end
end
return n
