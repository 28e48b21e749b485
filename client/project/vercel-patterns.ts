// Converts a pattern of `vercel.json` (path-to-regexp) into patterns of `_redirects` that match the same paths.
//
// Edges ignore a final slash, so `/a` and `/a/` are one path. That is the only difference.

export interface PlainRule {
  readonly from: string
  /** Replaces the parameters of the source in a destination or the value of a header. */
  readonly fill: (text: string) => string
}

/** One way to match a part of the source: its pattern, and the text that its parameter stands for. */
type Choice = readonly [from: string, value: string]

const rulesMax = 32
const token = /(\/?)(?::(\w+)(?:\(([^()]*)\))?|\(([^()]*)\))([*+?]?)|\\(\W)|./gs
const words = /^[\w-]+(\|[\w-]+)*$/

/**
 * `/a/(.*)` matches `/a/`, but not `/a`. `takesFolder` says whether the result matches both or neither. Returns
 * undefined if `_redirects` cannot express the source.
 */
export function plainRules(source: string, takesFolder: boolean): PlainRule[] | undefined {
  let variants = [{ from: '', values: [] as string[] }]
  const names: (string | undefined)[] = []
  for (const match of source.matchAll(token)) {
    const [text, slash, name, namedGroup, group = namedGroup, modifier, escaped] = match
    if (slash === undefined) {
      if (/[\s:*+?(){}\\#]/.test(escaped ?? text)) return undefined
      for (const variant of variants) variant.from += escaped ?? text
      continue
    }
    const rest = source.slice(match.index + text.length)
    const part = { slash, group, modifier: modifier!, start: source.slice(0, match.index), rest, takesFolder }
    const choices = choicesOf(`:p${names.length}`, part)
    if (choices === undefined || variants.length * choices.length > rulesMax) return undefined
    names.push(name)
    variants = variants.flatMap(({ from, values }) =>
      choices.map(([more, value]) => ({ from: from + more, values: [...values, value] })),
    )
  }
  if (variants.some(({ from }) => from.split('*').length > 2 || /:p\d+[^/]*[*:]|\*[^/]*:/.test(from)))
    return undefined
  return variants.map(({ from, values }) => ({
    from: from || '/',
    fill: text =>
      text.replace(
        /(\/?)(?::([A-Za-z_]\w*)([*+]|\?(?=\/|$))?|\$(\d+))/g,
        (whole, slash, name, modifier, number) => {
          const value = values[name === undefined ? number - 1 : names.indexOf(name)]
          if (value === undefined) return whole
          return value === '' && modifier && whole !== text ? '' : slash + value
        },
      ),
  }))
}

interface Parameter {
  readonly slash: string
  readonly group: string | undefined
  readonly modifier: string
  /** Source text before the parameter; `rest` is the text after it. */
  readonly start: string
  readonly rest: string
  readonly takesFolder: boolean
}

function choicesOf(name: string, parameter: Parameter): Choice[] | undefined {
  const { slash, group, modifier, start, rest, takesFolder } = parameter
  const isFirst = start === ''
  const hasEnding = slash === '/' && /^\\?[-.]/.test(rest)
  const isLast = /^\/?$/.test(rest)
  const isSegment = slash === '/' && /^(\/|$)/.test(rest)
  const absent: Choice[] = modifier === '?' || modifier === '*' ? [['', '']] : []
  const star: Choice = [`${slash}*`, ':splat']
  const several: Choice[] = isLast
    ? [
        [`/${name}`, name],
        [`/${name}/*`, `${name}/:splat`],
      ]
    : [star]
  if (hasEnding && group === undefined && /[*+]/.test(modifier))
    return [...(isFirst ? [] : absent), [`/${name}`, name], [`/*/${name}`, `:splat/${name}`]]
  if (modifier !== '' && !isSegment) return undefined
  if (group === undefined || group === '[^/]+') {
    if (modifier === '*' && isLast) return [star]
    if (modifier === '*' || modifier === '+') return [...absent, ...several]
    // Edges treat a colon after any other character as a literal.
    const mayBegin = slash === '/' || /[-._]$/.test(start)
    return mayBegin && /^(\/|$|\\?[-.])/.test(rest) ? [...absent, [slash + name, name]] : undefined
  }
  if (words.test(group) && /^\??$/.test(modifier))
    return [...absent, ...group.split('|').map((word): Choice => [slash + word, word])]
  if (modifier !== '') return undefined
  if (group === '.+' && isSegment) return several
  if (group === '.+' && hasEnding)
    return [
      [`/${name}`, name],
      [`/${name}/*`, `${name}/:splat`],
    ]
  if (group !== '.*') return undefined
  return isSegment && !isFirst && !takesFolder ? several : [star]
}

/**
 * Returns the patterns that a source such as `/((?!api/|assets).*)` excepts from all paths, or undefined if it has
 * another form.
 */
export function exceptionsOf(source: string): string[] | undefined {
  const starts = /^\/(?::\w+)?\(\(\?!([^()]*)\)\.\*\)$/.exec(source)?.[1]?.split('|')
  if (!starts?.every(start => /^\w([\w/-]|\\[./])*(\.\*)?$/.test(start))) return undefined
  return starts
    .map(start => start.replace(/\.\*$/, '').replaceAll('\\', ''))
    .map(start => (start.endsWith('/') ? `/${start}:p0/*` : `/${start}*`))
}
