// Variables as Compose reads them: `${NAME}` in all its forms, and files such as `.env`
// (https://docs.docker.com/reference/compose-file/interpolation/).

import { Fault } from '../../../../base/fault.ts'
import { isObject } from '../../../../base/is-object.ts'

export type Variables = ReadonlyMap<string, string>
type LookUp = (name: string) => string | undefined

/** Variables that refer to each other could double in size on each line. */
const insertedMax = 4 * 1024 * 1024
const depthMax = 20
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$$' }

export class Interpolation {
  /** Unset variables, which Compose replaces with an empty string and warns about. */
  readonly unset = new Set<string>()
  /** Substituted values, which may be passwords. */
  readonly inserted = new Set<string>()
  /** Lines with text after a closing quote, which is left out. */
  readonly cut = new Set<string>()
  readonly #report: (problem: string) => void
  #insertedCharacters = 0

  constructor(report: (problem: string) => void) {
    this.#report = report
  }

  /** Interpolates all strings in a value, but not its keys. */
  inValue(value: unknown, variables: Variables): unknown {
    if (Array.isArray(value)) return value.map(one => this.inValue(one, variables))
    if (isObject(value))
      return Object.fromEntries(
        Object.entries(value).map(([key, one]) => [key, this.inValue(one, variables)]),
      )
    return typeof value === 'string' ? this.#inText(value, name => variables.get(name), 0) : value
  }

  /** A value can refer to `outer` and to earlier lines. With `isRaw`, values are taken as they are written. */
  readFile(text: string, fileName: string, outer: Variables, isRaw = false): Map<string, string> {
    const own = new Map<string, string>()
    const lookUp: LookUp = name => outer.get(name) ?? own.get(name)
    const source = text.replace(/\r\n?/g, '\n')
    const head = /[ \t]*(?:#.*|(?:export[ \t]+)?([\w.[\]-]+)[ \t]*(?:([=:])[ \t]*)?)?/y
    const value = isRaw ? /()()(.*)/y : /(?:"((?:\\[\s\S]|[^"\\])*)"|'((?:\\'|[^'])*)'|(?!["'])(.*))(.*)/y
    const placeOf = (at: number) => `${fileName}, line ${source.slice(0, at).split('\n').length}`
    for (let at = 0; at < source.length; at++) {
      head.lastIndex = at
      const [, name, sign] = head.exec(source)!
      at = value.lastIndex = head.lastIndex
      const found = sign === undefined ? undefined : value.exec(source)
      if (found) at = value.lastIndex
      if (at < source.length && source[at] !== '\n') {
        // The line may hold a password, so the message has only its number.
        this.#report(`${placeOf(at)}: it must be NAME=VALUE`)
        break
      }
      if (!/^\s*(#|$)/.test(found?.[4] ?? '')) this.cut.add(placeOf(at))
      const result = found ? (isRaw ? found[3] : this.#unquoted(found, lookUp)) : name && lookUp(name)
      if (name !== undefined && result !== undefined) own.set(name, result)
    }
    return own
  }

  #unquoted([, double, single, plain]: RegExpExecArray, lookUp: LookUp): string {
    if (single !== undefined) return single.replaceAll("\\'", "'")
    const text =
      double?.replace(/\\(.)/g, (all, one) => escapes[one] ?? all) ?? plain!.split(' #')[0]!.trimEnd()
    return this.#inText(text, lookUp, 0)
  }

  #inText(text: string, lookUp: LookUp, depth: number): string {
    const pattern = /\$(?:(\$)|([a-z_]\w*)|\{(?:([a-z_]\w*)(:?[-?+])?)?)/gi
    let result = ''
    let at = 0
    for (let found = pattern.exec(text); found !== null; found = pattern.exec(text)) {
      const [, dollar, plain, braced, operator] = found
      result += text.slice(at, found.index)
      at = pattern.lastIndex
      if (dollar !== undefined) result += '$'
      else if (plain !== undefined) result += this.#valueOf(plain, '', () => '', lookUp)
      else {
        const start = at
        const end = closingBrace(text, at)
        if (braced === undefined || end < 0 || (operator === undefined && end > start) || depth > depthMax) {
          this.#report(`${found[0]} does not start a valid variable: write $$ for a dollar sign`)
          return text
        }
        const word = (): string => this.#inText(text.slice(start, end), lookUp, depth + 1)
        result += this.#valueOf(braced, operator ?? '', word, lookUp)
        at = pattern.lastIndex = end + 1
      }
    }
    return result + text.slice(at)
  }

  #valueOf(name: string, operator: string, word: () => string, lookUp: LookUp): string {
    const value = lookUp(name)
    const isSet = value !== undefined && !(operator.startsWith(':') && value === '')
    if (operator.endsWith('+')) return isSet ? word() : ''
    if (isSet) {
      if (value !== '') this.inserted.add(value)
      if ((this.#insertedCharacters += value.length) <= insertedMax) return value
      throw new Fault('config/invalid', `variables insert more than ${insertedMax} characters, at ${name}`)
    }
    if (operator.endsWith('-')) return word()
    if (operator === '') this.unset.add(name)
    else this.#report(`the variable ${name} is not set${word().replace(/^./, ': $&')}`)
    return ''
  }
}

/** Returns -1 if the brace before `start` is not closed. */
function closingBrace(text: string, start: number): number {
  let open = 1
  for (let at = start; at < text.length; at++) {
    if (text[at] === '{') open++
    if (text[at] === '}' && --open === 0) return at
  }
  return -1
}
