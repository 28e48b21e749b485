// Recognises patterns in the syntax of .gitignore that would not leave out what their writer meant.

const mistakes = [
  [/^[\s\u200b]|\u200b/, 'begins with a space, or has an invisible character'],
  [/\s#|^\/\/|\s\/\/\s/, 'seems to have a comment: put it on a line of its own, after "#"'],
  [/^!?\.\.?\//, 'begins with a dot and a slash: begin with "/" for the top of the folder'],
  [/\\[\p{L}\p{N}_]|\\$|\\\*(\.\w+)?$/u, 'has a backslash: separate folders with "/"'],
  [/^!?["'“‘]/, 'is in quotes: remove them'],
  [/(?<!\\)(,[\s*]|;|\{.*,)|[,;]$|\s\*\./, 'seems to be several patterns: write each on its own'],
] as const

/** Returns a sentence without its place. A backslash before a character makes it part of a name. */
export function ignoreMistake(pattern: string): string | undefined {
  if (/^\s*(#|$)/.test(pattern)) return undefined
  const what = mistakes.find(([form]) => form.test(pattern.trimEnd()))?.[1]
  return what && `the pattern ${JSON.stringify(pattern.slice(0, 80))} ${what}`
}

/** Git takes a tab or a no-break space at the end for part of the name, but nobody sees it there. */
export function withoutTrailingSpace(pattern: string): string {
  const trimmed = pattern.trimEnd()
  return trimmed.endsWith('\\') ? pattern : trimmed
}

/** Returns what a pattern with a mistake probably means. It only decides between a stop and a warning. */
export function meantPatterns(pattern: string): string[] {
  const text = pattern.replace(/(^|\s)(#|\/\/\s).*|[\u200b"'“”‘’]/g, '').replaceAll('\\', '/')
  const choices = /\{(.*)\}/.exec(text)?.[1]?.split(',') ?? ['']
  return choices
    .map(choice => text.replace(/\{.*\}/, () => choice.trim()).trim())
    .flatMap(whole => [whole, ...whole.split(/[\s,;]+/)])
    .map(one => one.replace(/^\.+\//, '/'))
}
