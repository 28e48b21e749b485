// Messages are written for commands. A page shows them without what needs a terminal.

/** A line that ends in a colon, and indented lines, belong to one sentence. */
const sentenceEnd = /((?<=\.) +(?=[A-Z`-])|(?<!:)\n(?! ))/
const commandOrOption = /(^|[\s`])(inxt |--)[a-z]/
const repetition = /run (the same|the|this) command again|repeat the command/gi

/** Moves each sentence that names a command or an option to `advice`. The first says what happened, and stays. */
export function splitAdvice(message: string): { readonly text: string; readonly advice: string } {
  const [first, ...rest] = message
    .replace(repetition, words => (words.startsWith('R') ? 'Try again' : 'try again'))
    .replace(/\bconnect E[A-Z]+ /g, 'no connection to ')
    .replace(/ \(--[a-z-]+\)/g, '')
    .split(sentenceEnd)
  const advice = rest.filter(part => commandOrOption.test(part))
  const text = [first, ...rest.filter(part => !advice.includes(part))].join('')
  return { text: text.replace(/\s*\n\s*/g, '\n').trim(), advice: advice.join('\n') }
}
