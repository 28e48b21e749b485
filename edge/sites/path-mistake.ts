// Recognises path patterns that are valid, but match none of the requests that their writer had in mind.

const mistakes = [
  [/\s$/, 'ends with a space'],
  [/[\p{Cc}\u00a0\u00ad\u200b\u200e\u200f\u2060\ufeff]/u, 'has an invisible character'],
  [/\s\/|\*\s|\/\s/, 'has a space beside "/" or "*"'],
  [/[,;|]\/|\*[,;]/, 'seems to be several paths'],
  [/[,;:"'`“”‘’]$/, 'ends with a punctuation mark'],
  [/\\/, 'has a backslash'],
  [/\/\/[^/]/, 'has two slashes in a row'],
  [
    /\{.*,.*\}|\/\{\w+\}|\|.*\)|\(\.[*+]\)|\/\.\+|\$$|\/:\w+[*+]/,
    'has a wildcard of another program: use "*" or ":name"',
  ],
] as const

/** Returns a text that continues "the path …". A path that really has such a character can percent-encode it. */
export function pathMistake(path: string): string | undefined {
  return mistakes.find(([pattern]) => pattern.test(path))?.[1]
}
