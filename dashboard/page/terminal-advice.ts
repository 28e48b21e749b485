// Messages are written for commands. A page shows them without what needs a terminal.

import { sentenceText } from './format-text.ts'

/** A line that ends in a colon, and indented lines, belong to one sentence. */
const sentenceEnd = /((?<=\.) +(?=[A-Z`-])|(?<!:)\n(?! ))/
const commandOrOption = /(^|[\s`])(inxt |--)[a-z]/
const clauseEnd = /[:;] |, (?:or|and|then) (?:then )?/g
const repetition = /run (the same|the|this) command again|repeat the command/gi

/** Moves each sentence that names a command or an option to `advice`. The first says what happened. */
export function splitAdvice(message: string): { readonly text: string; readonly advice: string } {
  const [opening, ...rest] = message
    .replace(repetition, words => (words.startsWith('R') ? 'Try again' : 'try again'))
    .replace(/\bconnect E[A-Z]+ /g, 'no connection to ')
    .replace(/ \(--[a-z-]+\)/g, '')
    .split(sentenceEnd)
  const [first, ...clause] = splitOpening(opening!)
  const advice = [...clause, ...rest.filter(part => commandOrOption.test(part))]
  const text = [first, ...rest.filter(part => !advice.includes(part))].join('')
  return { text: text.replace(/\s*\n\s*/g, '\n').trim(), advice: advice.join('\n') }
}

/** Cuts before the clause with a command or an option. What precedes it must be more than the name of a subject. */
function splitOpening(sentence: string): string[] {
  const at = sentence.search(commandOrOption)
  const end = [...sentence.slice(0, at + 1).matchAll(clauseEnd)].at(-1)
  const what = sentence.slice(0, end?.index)
  if (end === undefined || what.split(' ').length < 3) return [sentence]
  return [`${what}.`, sentenceText(sentence.slice(end.index + end[0].length))]
}
