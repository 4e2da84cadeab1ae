local Point = {}
Point.__index = Point
function Point:length() return self.x + self.y end
local sum = 0
for i = 1, 100000 do
  local p = setmetatable({x = i, y = 1}, Point)
  p.y = p.y + p:length()
  sum = sum + p:length()
end
return sum
