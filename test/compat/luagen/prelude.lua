local TRACE = {}
local function SHOW(v, depth)
  local kind = type(v)
  if kind == 'number' then return v ~= v and 'nan' or string.format('%.17g', v) end
  if kind == 'string' then return '"' .. v .. '"' end
  if kind == 'nil' or kind == 'boolean' then return tostring(v) end
  if v == cjson.null then return 'null' end
  if kind ~= 'table' or depth == 0 then return kind end
  local fields = {}
  for key, value in pairs(v) do fields[#fields + 1] = SHOW(key, 0) .. '=' .. SHOW(value, depth - 1) end
  table.sort(fields)
  return '{' .. table.concat(fields, ',') .. '}'
end
-- T traces its arguments. V also returns them.
local function T(...)
  local values, shown = {...}, {}
  for i = 1, select('#', ...) do shown[i] = SHOW(values[i], 3) end
  TRACE[#TRACE + 1] = table.concat(shown, ' ')
end
local function V(...) T(...) return ... end
-- F traces a number and returns it, or 7 if it is huge or NaN.
local function F(x) T(x) if x > -1e15 and x < 1e15 then return x end return 7 end
-- I turns a number into an integer from 0 to n-1.
local function I(x, n) return math.floor(math.abs(x)) % 65536 % n end
