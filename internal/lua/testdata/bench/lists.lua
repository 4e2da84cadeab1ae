local sum = 0
for i = 1, 100000 do
  local pair, grown = {i, 1}, {}
  grown[1], grown.name = i, "x"
  sum = sum + pair[2] + grown[1]
end
return sum
