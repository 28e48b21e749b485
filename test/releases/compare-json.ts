// Compares a recorded JSON value with today's. New fields are allowed.

/** Returns a line for each field that is gone, has another type, or has another value where `mustEqual` says so. */
export function lostIn(
  recorded: unknown,
  present: unknown,
  mustEqual: (path: string) => boolean,
  path = '',
): string[] {
  const changed = [`${path}: ${JSON.stringify(recorded)} is now ${JSON.stringify(present)}`]
  if (recorded === null && !mustEqual(path)) return present === undefined ? changed : []
  if (typeOf(recorded) !== typeOf(present)) return changed
  if (recorded === null || typeof recorded !== 'object')
    return recorded === present || !mustEqual(path) ? [] : changed
  const fields = present as Record<string, unknown>
  if (Array.isArray(recorded) && recorded.length !== fields['length'] && mustEqual(path)) return changed
  return Object.entries(recorded).flatMap(([key, value]) =>
    // A list of the present state may be shorter.
    Array.isArray(recorded) && !(key in fields)
      ? []
      : lostIn(value, fields[key], mustEqual, `${path}.${key}`),
  )
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  return Array.isArray(value) ? 'array' : typeof value
}
