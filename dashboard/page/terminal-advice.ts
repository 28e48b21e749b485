// Errors, warnings and checks are shared with the command line, so some of their advice needs a terminal.

const commandOrVariable =
  /(^|[\s`(])((inxt|sudo|systemctl|journalctl|npm) |timedatectl|--[a-z])|\b(INXT_[A-Z]|[A-Z]+_(PROXY|ENV|CERTS)\b)/
const repeatCommand = /\b(r)(un (the|this|the same) command again|epeat (the|this) command)/gi
/** End of a clause that is complete without the rest: "Renew it: inxt …", or "Wait, or use --force". */
const clauseEnd =
  /, or |(?<!with|[Rr]un)[:;] (`?(inxt|sudo) |(see|run|use|[a-z, ]+ with) `?(inxt |sudo |--))/g

/**
 * Separates the sentences that name a command, an option or a variable. Advice is on the last line. The first sentence
 * says what happened, and stays in view unless the text is only a hint.
 */
export function splitAdvice(text: string, isHint = false): { plain: string; terminal: string } {
  const start = text.lastIndexOf('\n') + 1
  let plain = text.slice(0, start)
  let terminal = ''
  for (const sentence of text.slice(start).split(/(?<=\. )(?!Then )/)) {
    const command = sentence.search(commandOrVariable)
    const end = [...sentence.matchAll(clauseEnd)].findLast(({ index }) => index < command)?.index
    const kept = end === undefined || sentence.startsWith('To ') ? '' : `${sentence.slice(0, end)}. `
    if (command >= 0 && (isHint || plain + kept !== '')) {
      plain += kept
      terminal += sentence
    } else plain += sentence.replace(repeatCommand, (_, first) => (first === 'R' ? 'Try again' : 'try again'))
  }
  return { plain: plain.trim(), terminal: terminal.trim() }
}
