local keys, counts = {}, {}
for i = 1, 1000 do keys[i] = "job:" .. i end
for _ = 1, 300 do
  for i = 1, 1000 do
    local key = keys[i]
    counts[key] = (counts[key] or 0) + 1
  end
end
return counts["job:7"]
