// Errors, warnings and checks are shared with the command line, so some of their advice needs a terminal.

const commandOrVariable =
  /(^|[\s`(])((inxt|sudo|systemctl|journalctl|npm) |--[a-z])|\b(INXT_[A-Z]|[A-Z]+_(PROXY|ENV)\b)/

/**
 * Separates the sentences that name a command, an option or a variable. Advice is on the last line, and is never the
 * first sentence, which says what happened.
 */
export function splitAdvice(text: string): { plain: string; terminal: string } {
  const start = text.lastIndexOf('\n') + 1
  const parts = { plain: text.slice(0, start), terminal: '' }
  for (const sentence of text.slice(start).split(/(?<=\. )(?!Then )/))
    parts[parts.plain !== '' && commandOrVariable.test(sentence) ? 'terminal' : 'plain'] += sentence
  return { plain: parts.plain.trim(), terminal: parts.terminal.trim() }
}
