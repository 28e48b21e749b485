// Tells an object of parsed JSON, YAML or TOML from an array and from null.

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
