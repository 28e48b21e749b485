// JSON that a person writes: comments and trailing commas are allowed, as in the settings of many editors.

import stripJsonComments from 'strip-json-comments'

/** Throws SyntaxError, with the position in `text`. */
export function parseJsonText(text: string): unknown {
  return JSON.parse(stripJsonComments(text, { trailingCommas: true }))
}

/** Returns a key that one object of a valid text has twice. `parseJsonText` silently keeps only its last value. */
export function repeatedKeyIn(text: string): string | undefined {
  const open: Set<string>[] = []
  for (const [token, literal, colon] of stripJsonComments(text).matchAll(
    /("(?:[^"\\]|\\.)*")(\s*:)?|[{}]/g,
  )) {
    if (token === '{') open.push(new Set())
    else if (token === '}') open.pop()
    else if (colon !== undefined) {
      const key: string = JSON.parse(literal!)
      if (open.at(-1)!.has(key)) return key
      open.at(-1)!.add(key)
    }
  }
  return undefined
}
