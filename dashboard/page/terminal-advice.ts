// Errors, warnings and checks are shared with the command line, so some of their advice needs a terminal.

import { isStandardMeaning } from '../../base/fault.ts'

const commandStart =
  /(^|[\s`(])((inxt|systemctl|journalctl|npm) |sudo[ .]|timedatectl|--[a-z]|Run th(e|is) command (?!again))/
const variable = /\b(INXT_[A-Z]|NODE_EXTRA_|[A-Z]+_(PROXY|ENV)\b)/
const commandOrVariable = new RegExp(`${commandStart.source}|${variable.source}`)
const repeatCommand = /\b(r)(un (the|this|the same) command again|epeat (the|this) command)/gi
/** End of a clause that is complete without the rest: "Renew it: inxt …", or "Wait, or use --force". */
const clauseEnd =
  /, or |, because of --|(?<!with|[Rr]un)[:;] ((see|use|put|[a-z, ]*(with|run)) )?`?(inxt |sudo |--(?!\S+\.\w))/g
/** A purpose with its commands on the following lines counts as one sentence. */
const sentences = /To [^.\n]*:(\ninxt .*)+\n?|[^\n]*?(\. (?!Then )| (?=To [^.\n]*:\ninxt )|\n|$)/g

/**
 * Separates the sentences that name a command, an option or a variable. The first sentence says what happened, and
 * stays in view unless the text is only a hint. Lines before the hint may be names of files or a site's own errors, so
 * only a quoted command counts there.
 */
export function splitAdvice(text: string, isHint = false): { plain: string; terminal: string } {
  const hintAt = text.replaceAll('\ninxt ', ' inxt ').lastIndexOf('\n') + 1
  let plain = ''
  let terminal = ''
  for (const { 0: sentence, index: at } of text.matchAll(sentences)) {
    const isPurpose = sentence.startsWith('To ')
    const mayAdvise = at >= hintAt || isPurpose || /`(inxt|sudo) /.test(sentence)
    const command = mayAdvise ? sentence.search(commandOrVariable) : -1
    const end = [...sentence.matchAll(clauseEnd)].findLast(({ index }) => index < command)?.index
    const kept = end === undefined || isPurpose ? '' : `${sentence.slice(0, end)}. `
    if (command >= 0 && (isHint || plain + kept !== '')) {
      plain += sentence.includes('inxt db restore') ? 'The Databases tab lists the restore points. ' : kept
      if (sentence.endsWith('\n')) plain = `${plain.trimEnd()}\n`
      terminal += sentence
    } else plain += sentence
  }
  plain = plain.replace(repeatCommand, (_, first) => (first === 'R' ? 'Try again' : 'try again'))
  return { plain: plain.trim(), terminal: terminal.trim() }
}

/** Omits the standard meaning of a code. Any other one may say what has changed despite the error. */
export function errorText({ what, meaning, hint }: Record<'what' | 'meaning' | 'hint', string>): string {
  return [what, !isStandardMeaning(meaning) && meaning, hint].filter(Boolean).join('\n')
}
