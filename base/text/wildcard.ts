// Texts with asterisks, which stand for any characters.

/**
 * `parts` are the texts between the asterisks. Runs in time linear in the text, whereas a regular expression can
 * backtrack catastrophically.
 */
export function matchesParts(parts: readonly string[], text: string): boolean {
  const [first, last] = [parts[0]!, parts.at(-1)!]
  if (parts.length === 1) return text === first
  if (!text.startsWith(first)) return false
  let at = first.length
  for (const part of parts.slice(1, -1)) {
    const foundAt = text.indexOf(part, at)
    if (foundAt < 0) return false
    at = foundAt + part.length
  }
  return at + last.length <= text.length && text.endsWith(last)
}
