// `$GENERATE` of BIND: a range of numbers, and a record in which `$` stands for each of them.
//
//   $GENERATE 1-254 host-$ A 192.0.2.$           $GENERATE 0-15 ${0,2,x}.rev PTR host-${1}.example.com.

import { shown, syntaxError, type Word } from '../wire/zone-file-words.ts'

export interface Generated {
  readonly count: number
  /** Upper bound for the text of all records, based on the last one, which has the widest numbers. */
  readonly bytesMax: number
  /** Returns the words of each record. */
  records(): Generator<Word[], void>
}

/** `words` follow the directive. It generates nothing yet. Throws Fault `config/invalid`. */
export function readGenerate([range, ...record]: readonly Word[]): Generated {
  const [, ...numbers] = /^([0-9]{1,10})-([0-9]{1,10})(?:\/([0-9]{1,10}))?$/.exec(range?.raw ?? '') ?? []
  const from = Number(numbers[0])
  const to = Number(numbers[1])
  const step = Number(numbers[2] ?? 1)
  if (!(from <= to && step > 0)) {
    throw syntaxError(`$GENERATE needs a range such as 1-254 or 0-100/2, not ${shown(range?.raw ?? '')}`)
  }
  const count = Math.floor((to - from) / step) + 1
  const recordOf = (i: number): Word[] =>
    record.map(word => ({ ...word, raw: substitute(word.raw, from + i * step) }))
  return {
    count,
    bytesMax: count * recordOf(count - 1).reduce((sum, { raw }) => sum + raw.length + 1, 0),
    *records() {
      for (let i = 0; i < count; i++) yield recordOf(i)
    },
  }
}

/** `\$` and `$$` are a dollar sign, `${OFFSET,WIDTH,BASE}` formats the number. */
const placeholder = /\\\$|\$\$|\$(?:\{([^}]{0,32})\})?/g

function substitute(raw: string, value: number): string {
  return raw.replace(placeholder, (found, format: string | undefined) => {
    if (found === '\\$' || found === '$$') return '$'
    return format === undefined ? String(value) : formatted(format, value)
  })
}

function formatted(format: string, value: number): string {
  const [, offset, width = '0', base = 'd'] =
    /^([+-]?[0-9]{1,10})(?:,([0-9]{1,3})(?:,([doxXnN]))?)?$/.exec(format) ?? []
  if (offset === undefined) throw syntaxError(`not a format of $GENERATE: ${shown(`\${${format}}`)}`)
  const number = value + Number(offset)
  if (number < 0) throw syntaxError(`$GENERATE gives a negative number for ${value}`)
  if (base === 'n' || base === 'N') return nibbles(number, Number(width), base === 'N')
  const text = number.toString({ d: 10, o: 8 }[base] ?? 16).padStart(Number(width), '0')
  return base === 'X' ? text.toUpperCase() : text
}

/** Hexadecimal digits in reverse order with dots, as in ip6.arpa; `width` counts the dots too. */
function nibbles(number: number, width: number, isUpper: boolean): string {
  const digits = number.toString(16).padStart(Math.ceil(width / 2), '0')
  const text = [...digits].reverse().join('.')
  return isUpper ? text.toUpperCase() : text
}
