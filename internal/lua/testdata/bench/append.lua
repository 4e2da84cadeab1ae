local s = ""
for i = 1, 3000 do s = s .. "item:" .. i .. "," end
return #s
