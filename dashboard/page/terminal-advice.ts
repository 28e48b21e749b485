// Errors, warnings and checks are shared with the command line, so some of their advice needs a terminal.

const commandOrVariable =
  /(^|[\s`(])((inxt|sudo|systemctl|journalctl|npm) |timedatectl|--[a-z])|\b(INXT_[A-Z]|[A-Z]+_(PROXY|ENV|CERTS)\b)/
const repeatCommand = /\b(r)(un (the|this|the same) command again|epeat (the|this) command)/gi
/** A clause that is complete without the rest: "Renew it: inxt …", or "Wait, or use --force". */
const leadingClause = /^(?!To ).+(?=, or |(?<!with|[Rr]un)[:;] (see |run |use )?`?inxt )/

/**
 * Separates the sentences that name a command, an option or a variable. Advice is on the last line. The first sentence
 * says what happened, and stays in view unless the text is only a hint.
 */
export function splitAdvice(text: string, isHint = false): { plain: string; terminal: string } {
  const start = text.lastIndexOf('\n') + 1
  let plain = text.slice(0, start)
  let terminal = ''
  for (const sentence of text.slice(start).split(/(?<=\. )(?!Then )/)) {
    const clause = leadingClause.exec(sentence)?.[0]
    const kept = clause === undefined || commandOrVariable.test(clause) ? '' : `${clause}. `
    if (commandOrVariable.test(sentence) && (isHint || plain + kept !== '')) {
      plain += kept
      terminal += sentence
    } else plain += sentence.replace(repeatCommand, (_, first) => (first === 'R' ? 'Try again' : 'try again'))
  }
  return { plain: plain.trim(), terminal: terminal.trim() }
}
