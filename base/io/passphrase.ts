// A passphrase that is configured: in a file, or in the environment. It is never an argument on the command line,
// because every user of the machine can read those. cli prompts for one at the terminal.

import { readFile } from 'node:fs/promises'
import { text as readText } from 'node:stream/consumers'
import { fromEnvironment, passphraseVariable } from './environment-variables.ts'
import { unreadable } from './file.ts'

export interface PassphraseSource {
  /** One line feed at the end of the file is not part of the passphrase. */
  readonly file?: string | undefined
}

const fileBytesMax = 4096

/** Reads the passphrase from the file, or else from the environment. Throws `config/unreadable`. */
export async function configuredPassphrase({ file }: PassphraseSource): Promise<string | undefined> {
  if (file === undefined || file === '') return fromEnvironment(passphraseVariable)
  return readSecretFile(file)
}

/** Reads a small text file without its last line feed; `-` is standard input. Fault config/unreadable. */
export async function readSecretFile(file: string): Promise<string> {
  try {
    const text = file === '-' ? await readText(process.stdin) : await readFile(file, 'utf8')
    if (text.length > fileBytesMax) throw new Error(`is longer than ${fileBytesMax} bytes`)
    return text.replace(/\r?\n$/, '')
  } catch (cause) {
    throw unreadable(file, cause)
  }
}
