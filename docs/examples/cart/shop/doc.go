// Package shop keeps shopping carts with nothing but GET and SET. A cart is a JSON array of items. When both sides of a
// network partition have changed one, the cluster calls the function in merge.lua, so that no added item is lost.
package shop
