local co = coroutine.create(function() while true do coroutine.yield(1) end end)
for _ = 1, 100000 do coroutine.resume(co) end
return 1
