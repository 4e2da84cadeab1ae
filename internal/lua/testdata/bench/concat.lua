local n = 0
for i = 1, 100000 do
  local key = "bull:" .. "queue" .. ":" .. i
  n = n + #(key .. ":lock")
end
return n
