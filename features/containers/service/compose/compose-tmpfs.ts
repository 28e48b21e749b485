// Reads the options of a tmpfs mount in both forms of a Compose file.

import * as v from 'valibot'
import { type TmpfsOptions, tmpfsFlags, tmpfsOptions } from '../tmpfs-options.ts'
import { type ComposeObject, isOn, sizeBytes, tableOf } from './compose-values.ts'

/** Flags that every mount has, or that only tune the kernel's bookkeeping. */
const impliedFlags = ['', 'defaults', 'rw', 'nosuid', 'nodev', 'noatime', 'nodiratime', 'relatime']

/** Reads options such as `size=8m`. Returns undefined if there are none. */
export function readTmpfsOptions(
  path: string,
  words: readonly string[],
  report: (what: string) => void,
): TmpfsOptions | undefined {
  let options: TmpfsOptions | undefined
  for (const word of words.filter(one => !impliedFlags.includes(one))) {
    const next = v.safeParse(tmpfsOptions, withOption(options ?? { path, flags: [] }, word))
    if (next.success) options = next.output
    else
      report(`${path} cannot have ${word}; use options such as size=64m,mode=1770,uid=1000,gid=1000,noexec`)
  }
  return options
}

function withOption(options: TmpfsOptions, word: string): TmpfsOptions | undefined {
  const flag = tmpfsFlags.find(one => one === word)
  // Of `exec` and `noexec`, the last one counts.
  const others = options.flags.filter(one => (one === 'ro') !== (flag === 'ro'))
  if (flag !== undefined) return { ...options, flags: [...others, flag] }
  const [key, value = ''] = word.split('=')
  const bytes = sizeBytes(value)
  if (key === 'size' && bytes !== undefined) return { ...options, sizeBytes: bytes || undefined }
  if (key === 'mode' && /^[0-7]+$/.test(value)) return { ...options, mode: Number.parseInt(value, 8) }
  if ((key === 'uid' || key === 'gid') && /^\d+$/.test(value)) return { ...options, [key]: Number(value) }
  return undefined
}

/** Converts an entry of `volumes` with `type: tmpfs` to the options of the short form. */
export function tmpfsWordsOf(entry: ComposeObject): string[] {
  const words = Object.entries(tableOf(entry['tmpfs'])).map(
    ([key, value]) => `${key}=${key === 'mode' && typeof value === 'number' ? value.toString(8) : value}`,
  )
  return isOn(entry['read_only']) ? [...words, 'ro'] : words
}
