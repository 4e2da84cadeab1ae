local function check(i) if i % 10 == 0 then error("no") end return i end
local n = 0
for i = 1, 100000 do
  if pcall(check, i) then n = n + 1 end
end
return n
