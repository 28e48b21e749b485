// The environment variables that users of `inxt` may set, and the folders that follow from them. Everything else is an
// option or a setting.

import { homedir } from 'node:os'
import { join } from 'node:path'

/** The network of a command without `--network`: a name, a profile or a folder. */
export const networkVariable = 'INXT_NETWORK'
/** The passphrase of a wallet or a key for commands without `--passphrase-file`. */
export const passphraseVariable = 'INXT_PASSPHRASE'
/** An API token (`inxt key new`), for commands without `--wallet`. It also names the network. */
export const keyVariable = 'INXT_KEY'
/** `full` lets a command in an open network send many requests for old events, such as bills. */
export const historyVariable = 'INXT_HISTORY'
/** `off` for a program without the add-ons of `native/`; the path of a build selects that one. */
const nativeVariable = 'INXT_NATIVE'

export function fromEnvironment(
  name: typeof networkVariable | typeof passphraseVariable | typeof keyVariable,
): string | undefined {
  return process.env[name]
}

/** 'off', the path of a build, or undefined for the installed add-ons. */
export function wantedAddOn(): string | undefined {
  return process.env[nativeVariable]
}

export function wantsFullHistory(): boolean {
  return process.env[historyVariable] === 'full'
}

/** The user's settings: wallet, networks, transactions, keys of zones. */
export function settingsFolder(): string {
  return join(process.env['XDG_CONFIG_HOME'] || join(homedir(), '.config'), 'inxt')
}

/** Files that commands can make again. */
export function cacheFolder(): string {
  return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'inxt')
}
