// The forms in which Compose files write values.

export type ComposeObject = Readonly<Record<string, unknown>>

export function isObject(value: unknown): value is ComposeObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Numbers and switches count as texts. */
export function textOf(value: unknown): string | undefined {
  return ['string', 'number', 'boolean'].includes(typeof value) ? `${value}` : undefined
}

/** Returns undefined unless the value is a list of texts. */
export function listOf(value: unknown): string[] | undefined {
  const texts = Array.isArray(value) ? value.map(textOf) : undefined
  return texts?.every(text => text !== undefined) ? texts : undefined
}

/** Accepts a map, or a list of `NAME=VALUE`. Returns undefined for other values. */
export function pairsOf(value: unknown): Record<string, string> | undefined {
  if (value === undefined || value === null) return {}
  if (isObject(value))
    return Object.fromEntries(Object.entries(value).map(([name, text]) => [name, textOf(text) ?? '']))
  const list = listOf(value)
  return (
    list &&
    Object.fromEntries(
      list.map(text => {
        const end = text.indexOf('=')
        return end === -1 ? [text, ''] : [text.slice(0, end), text.slice(end + 1)]
      }),
    )
  )
}

const units: Readonly<Record<string, number>> = { b: 1, k: 1024, m: 1024 ** 2, g: 1024 ** 3, t: 1024 ** 4 }

/** Accepts `256m`, `1g` or a number of bytes. */
export function sizeBytes(value: unknown): number | undefined {
  const [, amount, unit = 'b'] = /^(\d+(?:\.\d+)?)\s*([bkmgt]?)i?b?$/i.exec(`${value}`) ?? []
  if (amount === undefined) return undefined
  return Math.round(Number(amount) * units[(unit || 'b').toLowerCase()]!)
}

/** Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and `${NAME:?error}` in all texts; `$$` is a dollar sign. */
export function expandVariables(
  value: unknown,
  variables: Readonly<Record<string, string | undefined>>,
  problems: string[],
): unknown {
  if (Array.isArray(value)) return value.map(one => expandVariables(one, variables, problems))
  if (isObject(value))
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [key, expandVariables(one, variables, problems)]),
    )
  if (typeof value !== 'string') return value
  // A brace that is never closed matches too, so that the text after it is searched once.
  const pattern = /\$(?:(\$)|(\w+)|\{(\w+)(?:(:?)([-?])([^}]*))?(\}|$))/g
  return value.replace(pattern, (all, dollar, plain, braced, colon, kind, text = '', end) => {
    if (dollar !== undefined) return '$'
    if (end === '') return all
    const name: string = plain ?? braced
    const found = variables[name]
    const isMissing = found === undefined || (colon === ':' && found === '')
    if (!isMissing) return found
    if (kind === '-') return text
    problems.push(`the variable ${name} is not set${text === '' ? '' : `: ${text}`}`)
    return ''
  })
}
