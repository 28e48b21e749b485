// A passphrase that is configured: in a file, or in the environment. It is never an argument on the command line,
// because every user of the machine can read those. cli prompts for one at the terminal.

import { fileText } from '../bytes.ts'
import { fromEnvironment, passphraseVariable } from './environment-variables.ts'
import { fileLimits, readStandardInput, readWholeFile } from './file.ts'

export interface PassphraseSource {
  /** One line feed at the end of the file is not part of the passphrase. */
  readonly file?: string | undefined
}

/** Reads the passphrase from the file, or else from the environment. Throws `config/unreadable`. */
export async function configuredPassphrase({ file }: PassphraseSource): Promise<string | undefined> {
  if (file === undefined || file === '') return fromEnvironment(passphraseVariable)
  // Existing keys are encrypted with exactly these characters, including any byte-order mark.
  return withoutLineEnd((await bytesOf(file)).toString('utf8'))
}

/** Reads a small text file without its last line feed; `-` is standard input. Fault config/unreadable. */
export async function readSecretFile(file: string): Promise<string> {
  return withoutLineEnd(fileText(await bytesOf(file)))
}

const withoutLineEnd = (text: string): string => text.replace(/\r?\n$/, '')

function bytesOf(file: string): Promise<Buffer> {
  return file === '-' ? readStandardInput(fileLimits.secret) : readWholeFile(file, fileLimits.secret)
}
