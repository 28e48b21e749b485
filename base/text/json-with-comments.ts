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

/** Returns the lines on which each key of the outermost object of a valid text stands. */
export function linesOfKeys(text: string): Map<string, number[]> {
  const lines = new Map<string, number[]>()
  let line = 1
  let depth = 0
  for (const [token, literal, colon] of stripJsonComments(text).matchAll(
    /("(?:[^"\\]|\\.)*")(?=(\s*:)?)|[{}\n]/g,
  )) {
    if (token === '\n') line++
    else if (token === '{') depth++
    else if (token === '}') depth--
    else if (colon !== undefined && depth === 1) {
      const key: string = JSON.parse(literal!)
      if (!lines.has(key)) lines.set(key, [])
      lines.get(key)!.push(line)
    }
  }
  return lines
}

/** Returns the line at which an invalid text goes wrong. V8 names it only for some errors, and may quote a secret. */
export function lineOfJsonError(text: string): number {
  const lines = stripJsonComments(text, { trailingCommas: true }).trimEnd().split('\n')
  let [first, last] = [1, lines.length]
  while (first < last) {
    const middle = Math.floor((first + last) / 2)
    if (beginsJson(`${lines.slice(0, middle).join('\n')}\n`)) first = middle + 1
    else last = middle
  }
  return first
}

function beginsJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch (error) {
    const { message } = error as SyntaxError
    const position = / at position (\d+) \(line \d+ column \d+\)$/.exec(message)?.[1]
    return message === 'Unexpected end of JSON input' || Number(position) >= text.length
  }
}
