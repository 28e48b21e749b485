// The commands of Redis for single bits of a string. The first bit is the highest of the first byte.

import { integerOf, RedisError } from './redis-options.ts'
import { type CommandRow, change, keyOf, plain, type Run, textOf, valueBytesMax } from './redis-values.ts'

function bitAt(text: Buffer | undefined): { readonly byte: number; readonly mask: number } {
  const error = new RedisError('ERR bit offset is not an integer or out of range')
  if (!/^\d{1,10}$/.test(text!.toString())) throw error
  const offset = Number(integerOf(text!.toString()))
  if (offset >= 8 * valueBytesMax) throw error
  return { byte: Math.floor(offset / 8), mask: 0x80 >> (offset % 8) }
}

const setBit: Run = (context, [key, offset, bit]) => {
  const { byte, mask } = bitAt(offset)
  const wanted = bit!.toString()
  if (!/^[01]$/.test(wanted)) throw new RedisError('ERR bit is not an integer or out of range')
  return change(context, key, current => {
    const before = textOf(current) ?? new Uint8Array()
    const value = new Uint8Array(Math.max(before.length, byte + 1))
    value.set(before)
    value[byte] = wanted === '1' ? value[byte]! | mask : value[byte]! & ~mask
    return [{ ...plain, ...current, value }, ((before[byte] ?? 0) & mask) === 0 ? 0 : 1]
  })
}

const getBit: Run = async ({ values, site }, [key, offset]) => {
  const { byte, mask } = bitAt(offset)
  const value = textOf(await values.get(site, keyOf(key)))
  return ((value?.[byte] ?? 0) & mask) === 0 ? 0 : 1
}

export const bitCommands: readonly CommandRow[] = [
  ['getbit', 3, getBit],
  ['setbit', 4, setBit],
]
