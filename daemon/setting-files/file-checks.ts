// How the file of each setting is validated. A check uses the reader of the part that needs the file.

import { constants } from 'node:fs'
import { access, readdir, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import { errorCodeOf, unlessMissing, unreadable } from '../../base/io/file.ts'
import { readSecretFile } from '../../base/io/passphrase.ts'
import { mergeTables } from '../../base/merge-tables.ts'
import type { SettingName, Settings, settingDefinitions } from '../../config/all-settings.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import * as features from '../../features/file-checks.ts'
import { readAddresses } from '../../registry-contract/io/deployment/read-contract-addresses.ts'
import { checkWalletFile } from '../../registry-contract/io/wallet/wallet-file.ts'
import {
  checkChainFile,
  checkKeyFile,
  readTrustFile,
} from '../../services/certificates/io/certificate-files.ts'
import { addDenyFile } from '../../services/content/io/load-deny-list.ts'
import { readCountryFile } from '../../services/io/country-file.ts'
import { readClientMap } from '../../services/selection/io/open-client-map.ts'
import { faultOfCaddy } from '../http/caddy-version.ts'

type PathSetting = {
  [Name in SettingName]: (typeof settingDefinitions)[Name]['unit'] extends 'path' ? Name : never
}[SettingName]
/** The last one takes keywords too. */
export type FileSetting = PathSetting | 'redis.engine'

export interface FileCheck {
  /** Throws a Fault if the file cannot be used. May return errors that affect only a part of it. */
  readonly check: (file: string, settings: Settings) => Promise<readonly string[] | undefined>
  /** Whether an unusable file prevents the start. Otherwise it is reported, because it may appear later. */
  readonly isRequired?: (settings: Settings) => boolean
  /** Whether the edge reads the file again as soon as it changes. Proven settings start without such a file. */
  readonly isFollowed?: true
  /** Returns the files in the value; by default, the value is one path. */
  readonly filesIn?: (value: string) => readonly string[]
}

const always = (): boolean => true
const hasEncryptedDns = (settings: Settings): boolean =>
  settings['dns.tlsPort'] !== 0 || settings['dns.httpsPort'] !== 0
const ifPath = (value: string): string[] => (value.includes('/') ? [value] : [])

/** Makes a check of a reader that finds no partial errors. */
function reading(read: (file: string) => Promise<unknown>): FileCheck['check'] {
  return async file => void (await read(file))
}

export const fileChecks: Readonly<Record<FileSetting, FileCheck>> = {
  'log.file': { check: reading(requireAppendable), isRequired: always },
  'chain.addresses': { check: reading(requireAddresses), isRequired: always },
  'chain.wallet': { check: reading(checkOptionalWallet) },
  // `-` is standard input.
  'chain.passphraseFile': {
    check: reading(readSecretFile),
    filesIn: value => (value === '-' ? [] : [value]),
  },
  'dns.certificateFile': { check: checkChainFile, isRequired: hasEncryptedDns, isFollowed: true },
  'dns.keyFile': {
    check: (file, settings) => checkKeyFile({ keyFile: file, chainFile: settings['dns.certificateFile'] }),
    isRequired: hasEncryptedDns,
    isFollowed: true,
  },
  // The DNS server validates the keys, and does not start without them.
  'dns.signingKeysFolder': { check: reading(requireFolder) },
  'certificates.trustFile': {
    check: async file =>
      (await readTrustFile(file)).includes('CERTIFICATE-----')
        ? []
        : [`${file}: there is no PEM certificate`],
  },
  // The edge creates the folder.
  'certificates.localFolder': { check: reading(folder => requireFolder(folder).catch(unlessAbsent)) },
  'http.http3Front': {
    async check(program) {
      if (program.includes('/')) await requireProgram(program)
      const fault = await faultOfCaddy(program)
      return fault === undefined ? [] : [fault]
    },
  },
  'redis.engine': { check: reading(requireProgram), filesIn: ifPath },
  ...mergeTables(features),
  'content.denyLists': {
    async check(file) {
      const list = new DenyList()
      await addDenyFile(list, file, file)
      return list.errors
    },
    // Downloads report their own failures.
    filesIn: value => value.split(',').filter(source => source !== '' && !isUrl(source)),
    isRequired: always,
    isFollowed: true,
  },
  'clients.map': { check: reading(readClientMap), isRequired: always, isFollowed: true },
  'clients.countries': {
    check: reading(readCountryFile),
    filesIn: value => (isUrl(value) ? [] : [value]),
    isRequired: always,
    isFollowed: true,
  },
}

async function requireAddresses(file: string): Promise<void> {
  if ((await readAddresses(file)) !== undefined) return
  throw new Fault('config/unreadable', `${file}: there is no such file`, {
    hint: 'Specify the file that the deployment of the contracts wrote. If it is lost, run `sudo inxt edge repair`.',
  })
}

/** An edge without a wallet is not registered, which the operator may want. */
function checkOptionalWallet(file: string): Promise<void> {
  return checkWalletFile(file).catch(unlessAbsent)
}

function unlessAbsent(error: unknown): void {
  if (!isFault(error) || errorCodeOf(error) !== 'ENOENT') throw error
}

async function requireFolder(folder: string): Promise<void> {
  await readdir(folder).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOTDIR') throw new Fault('config/unreadable', `${folder}: is not a folder`)
    // Reading a file in the folder needs no right to list it.
    if (cause.code !== 'EACCES') throw unreadable(folder, cause)
  })
}

async function requireProgram(file: string): Promise<void> {
  const stats = await stat(file).catch(cause => Promise.reject(unreadable(file, cause)))
  const mayRun = await access(file, constants.X_OK).then(always, () => false)
  if (!stats.isFile() || !mayRun) throw new Fault('config/invalid', `${file}: is not an executable program`)
}

async function requireAppendable(file: string): Promise<void> {
  try {
    const stats = await stat(file).catch(unlessMissing)
    if (stats?.isDirectory()) throw new Fault('config/unreadable', `${file}: is a folder, not a file`)
    await access(stats === undefined ? dirname(file) : file, constants.W_OK)
  } catch (cause) {
    if (isFault(cause)) throw cause
    const why =
      (cause as NodeJS.ErrnoException).code === 'ENOENT'
        ? 'its folder does not exist'
        : (cause as Error).message
    throw new Fault('config/unreadable', `${file}: cannot be written: ${why}`, { cause })
  }
}
