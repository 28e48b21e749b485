// What node:sqlite does not tell about the text of a statement (sqlite.org/lang_expr.html, "Parameters").

const comment = String.raw`--[^\n]*|/\*[^]*?(?:\*/|$)`
const blank = new RegExp(String.raw`(?:[\s;]+|${comment})`, 'y')
const letters = String.raw`[\w$\u0080-\uffff]+`
const quoted = String.raw`(?:'[^']*')+|(?:"[^"]*")+|(?:\x60[^\x60]*\x60)+|\[[^\]]*\]`
const token = new RegExp(String.raw`${comment}|${quoted}|(\?\d*|[:@$]${letters})|${letters}|[().;]`, 'g')

/** Removes the comments and empty statements before the first statement. */
export function fromFirstStatement(sql: string): string {
  let at = 0
  for (blank.lastIndex = 0; blank.test(sql);) at = blank.lastIndex
  return sql.slice(at)
}

/** Returns up to `count` words at the start of a statement, in upper case and without comments between them. */
export function leadingWords(sql: string, count: number): string {
  const text = fromFirstStatement(sql)
  const word = /^\w*/.exec(text)![0].toUpperCase()
  return count === 1 || word === '' ? word : `${word} ${leadingWords(text.slice(word.length), count - 1)}`
}

/** Returns an item for each value that a statement takes: its name, if it has one other than a number. */
export function parametersOf(sql: string): (string | undefined)[] {
  const names: (string | undefined)[] = []
  for (const [, name] of sql.matchAll(token)) {
    if (name === undefined) continue
    if (name === '?') names.push(undefined)
    else if (name.startsWith('?')) while (names.length < Number(name.slice(1))) names.push(undefined)
    else if (!names.includes(name)) names.push(name)
  }
  return names
}

/** Writes each parameter of a statement as `?N`, so that its clauses can be moved. */
export function withNumberedParameters(sql: string): string {
  const numbers = new Map<string, number>()
  let highest = 0
  return sql.replace(token, (text, name: string | undefined) => {
    if (name === undefined) return text
    const number = /^\?\d/.test(name) ? Number(name.slice(1)) : (numbers.get(name) ?? highest + 1)
    if (name !== '?') numbers.set(name, number)
    highest = Math.max(highest, number)
    return `?${number}`
  })
}

/** Returns the tokens of the first statement outside of parentheses, in upper case, without comments and operators. */
export function outerTokens(sql: string): { readonly word: string; readonly at: number }[] {
  const tokens = []
  let depth = 0
  for (const { 0: text, index: at } of sql.matchAll(token)) {
    if (text === '(') depth++
    else if (text === ')' && depth > 0) depth--
    else if (depth === 0 && !/^(--|\/\*)/.test(text)) tokens.push({ word: text.toUpperCase(), at })
    if (text === ';') break
  }
  return tokens
}

export const quotedName = (name: string): string => `"${name.replaceAll('"', '""')}"`

/** SQLite ignores this statement within a transaction, so it is looked for before. */
export const turnsOffForeignKeys = (sql: string): boolean =>
  /(^|;)[ \t]*PRAGMA\s+foreign_keys\s*=\s*(OFF|0|FALSE|NO)\b/im.test(sql)
