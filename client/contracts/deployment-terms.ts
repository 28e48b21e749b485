// Checks what the creator of an open network has chosen: the preset, the source of INXT, and the accounts.

import { Fault } from '../../base/fault.ts'
import { readJson } from '../../base/io/file.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import {
  deploymentPresets,
  type Parameters,
  type PresetName,
  type Receivers,
  type SaleTerms,
  type TokenSource,
} from '../../registry-contract/deployment/parameters.ts'
import { parseSale } from '../../registry-contract/deployment/sale-file.ts'
import { requireAddress } from '../wallet/parse-address.ts'

type Roles = { readonly [K in keyof Receivers]?: string }

/** Outside a development chain, one of `token`, `supply` and `sale` is needed, with `governor` and `treasury`. */
export interface DeploymentTerms extends Roles {
  /** Defaults to `production`, or to `devnet` on a development chain without a source of INXT. */
  readonly preset?: string
  /** Address of an existing token to use as INXT. */
  readonly token?: string
  /** Supply of a new token in whole INXT, all assigned to `holder`. */
  readonly supply?: number
  readonly holder?: string
  /** The file with the terms of a sale. */
  readonly sale?: string
  /** Threshold in whole ETH above which a purchase counts as large. */
  readonly largePurchase?: number
}

/** On a development chain, the source of INXT is optional. */
export function presetOf(options: DeploymentTerms, chainId: number): string {
  const isChosen = sourcesIn(options).length > 0
  return options.preset ?? (chainId === devnetChainId && !isChosen ? 'devnet' : 'production')
}

function sourcesIn({ token, supply, sale }: DeploymentTerms): unknown[] {
  return [token, supply, sale].filter(one => one !== undefined)
}

export async function parametersOf(options: DeploymentTerms, preset: string): Promise<Parameters> {
  if (!Object.hasOwn(deploymentPresets, preset)) {
    const known = Object.keys(deploymentPresets).join(', ')
    throw new Fault('input/invalid', `--preset ${preset}: there is no such preset (${known})`)
  }
  const policy = deploymentPresets[preset as PresetName]
  const isChosen = sourcesIn(options).length > 0
  return { ...policy, token: 'token' in policy && !isChosen ? policy.token : await tokenOf(options) }
}

/** Exactly one source of INXT: otherwise a network has two tokens, or nobody can have any. */
async function tokenOf(options: DeploymentTerms): Promise<TokenSource> {
  const { token, supply, holder, sale } = options
  if (![supply ?? 0, options.largePurchase ?? 0].every(one => Number.isInteger(one) && one >= 0))
    throw new Fault('input/invalid', 'supply and largePurchase must be whole numbers')
  if (sourcesIn(options).length !== 1) {
    throw new Fault('input/invalid', 'Choose where INXT comes from: --token, --supply or --sale.', {
      hint: 'Specify an existing token, a fixed supply with its --holder, or a file with the terms of a sale.',
    })
  }
  if (token !== undefined) return { kind: 'existing', address: requireAddress(token, 'an address (--token)') }
  if (sale !== undefined) return { kind: 'sale', terms: await readSale(sale, options.largePurchase) }
  if (holder === undefined)
    throw new Fault('input/invalid', '--supply needs --holder: the account that gets it.')
  const amount = BigInt(supply!) * 10n ** 18n
  return { kind: 'supply', amount, holder: requireAddress(holder, 'an address (--holder)') }
}

async function readSale(file: string, largePurchase: number | undefined): Promise<SaleTerms> {
  const value = await readJson(file)
  if (value === undefined) throw new Fault('input/invalid', `--sale ${file}: there is no such file`)
  const terms = parseSale(value, file)
  return largePurchase === undefined ? terms : { ...terms, largeWei: BigInt(largePurchase) * 10n ** 18n }
}

/** Accounts that get funds or control must be named. On a development chain they default to the deployer. */
export function receiversOf(options: DeploymentTerms, { token }: Parameters): Roles {
  const roles = ['governor', 'treasury', 'team', 'company', 'bounty'] as const
  const required = roles.filter((_, i) => token.kind === 'sale' || (token.kind !== 'deployer' && i < 2))
  const missing = required.filter(role => options[role] === undefined)
  if (missing.length > 0) {
    throw new Fault(
      'input/invalid',
      `Specify the accounts: ${missing.map(role => `--${role}`).join(', ')}.`,
      {
        hint: 'The governor announces changes of policy, the treasury account spends the rent of names.',
      },
    )
  }
  const given = roles.filter(role => options[role] !== undefined)
  return Object.fromEntries(
    given.map(role => [role, requireAddress(options[role]!, `an address (--${role})`)]),
  )
}
