// Prompts for passphrases and keys on the terminal, without echo.
// Prompts go to standard error, so that standard output stays one JSON object with `--json`.

import { Fault } from '../base/fault.ts'
import { passphraseVariable } from '../base/io/environment-variables.ts'
import { configuredPassphrase, type PassphraseSource } from '../base/io/passphrase.ts'
import { requireLongPassphrase } from '../registry-contract/io/wallet/keystore.ts'
import { pauseStatusLine } from './status-line.ts'

const otherSources = `Specify a file with --passphrase-file, or set ${passphraseVariable}.`

/** The passphrase of an existing wallet. Faults: config/unreadable, wallet/locked without a terminal. */
export async function readPassphrase(source: PassphraseSource, file: string): Promise<string> {
  return (await configuredPassphrase(source)) ?? prompt(`Passphrase of ${file}: `)
}

/** The passphrase of a new wallet, typed twice. Fault input/invalid if it is too short or the two differ. */
export async function choosePassphrase(source: PassphraseSource): Promise<string> {
  const given = await configuredPassphrase(source)
  const chosen = given ?? (await prompt('New passphrase: '))
  // Nobody could type such a passphrase later.
  if (/[\0\ufeff]/.test(chosen))
    throw new Fault('input/invalid', 'The passphrase must be in UTF-8 without a byte-order mark.', {
      hint: 'Save a copy in this encoding. Keep the original for the keys that it already protects.',
    })
  requireLongPassphrase(chosen)
  if (given === undefined && (await prompt('Repeat the passphrase: ')) !== chosen) {
    throw new Fault('input/invalid', 'The two passphrases differ.', { hint: 'Type the same one twice.' })
  }
  return chosen
}

/** A secret that is not a passphrase, such as a private key. Fault wallet/locked without a terminal. */
export async function promptSecret(question: string): Promise<string> {
  return prompt(
    question,
    'Specify a file that contains it with --from, or use `--from -` for standard input.',
  )
}

async function prompt(question: string, instead = otherSources): Promise<string> {
  if (!process.stdin.isTTY) {
    const what = `${question.replace(/: $/, '')}: standard input is not a terminal, so no prompt is possible.`
    throw new Fault('wallet/locked', what, { hint: instead })
  }
  using _ = pauseStatusLine()
  const { default: password } = await import('@inquirer/password')
  return await password({ message: question.trim(), toggleMask: false }, { output: process.stderr }).catch(
    error => {
      // Ctrl-C or Ctrl-D.
      throw error.name === 'ExitPromptError' ? new Fault('wallet/locked', 'No passphrase was typed.') : error
    },
  )
}
