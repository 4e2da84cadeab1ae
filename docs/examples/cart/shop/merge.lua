#!lua name=cart

-- Returns the union of concurrent versions of a cart. Sorting makes the result the same on every node.
local function merge_carts(keys, carts)
  local seen, items = {}, {}
  for _, cart in ipairs(carts) do
    for _, item in ipairs(cjson.decode(cart)) do
      if not seen[item] then
        seen[item] = true
        items[#items + 1] = item
      end
    end
  end
  if #items == 0 then
    return '[]' -- cjson encodes an empty table as an object
  end
  table.sort(items)
  return cjson.encode(items)
end

redis.register_function{function_name = 'merge_carts', callback = merge_carts, flags = {'no-writes'}}
