// The figures with which the contracts are deployed, and the arguments of their constructors.
//
// INXT comes from one of four sources: a token that exists, a fixed first supply, a sale, or, on a development chain,
// the deployer, who can mint any amount. The white paper's sale of 2017 is the model of every sale: a sale file changes
// its dates, and whatever else it names (sale-file.ts).

import type { ContractName } from './contract-addresses.ts'

/** Prices and terms. */
export interface Policy {
  readonly names: {
    readonly commitmentAgeMinS: number
    readonly commitmentAgeMaxS: number
    readonly premiumStartInxt: bigint
    /** Yearly rents for labels of 1, 2, 3, 4, and 5 or more characters, in INXT wei. */
    readonly rentsInxt: readonly [bigint, bigint, bigint, bigint, bigint]
  }
  readonly edges: {
    /** In INXT wei. */
    readonly stakeMin: bigint
    readonly unbondingS: number
    /** The reporter's share of a slashed stake, in basis points. */
    readonly rewardBips: number
  }
  readonly payments: {
    /** Delay between the announcement and the payout of a withdrawal. */
    readonly withdrawalS: number
    /** Share of every payment that is burned, in basis points. */
    readonly burnedBips: number
    /** Length of a billing period, for which edges count usage and owners cap bills. */
    readonly periodS: number
  }
}

export type TokenSource =
  | { readonly kind: 'existing'; readonly address: string }
  /** `amount` in INXT wei is all that will ever exist. */
  | { readonly kind: 'supply'; readonly amount: bigint; readonly holder: string }
  | { readonly kind: 'sale'; readonly terms: SaleTerms }
  | { readonly kind: 'deployer' }

export interface Parameters extends Policy {
  readonly token: TokenSource
}

export interface SaleTerms {
  /** INXT per ETH. */
  readonly rate: number
  /** In seconds since the epoch, like all contract times. */
  readonly opensAt: number
  readonly closesAt: number
  readonly minimumWei: bigint
  readonly capWei: bigint
  /** Threshold above which a purchase gets the larger bonus. */
  readonly largeWei: bigint
  readonly refundTermS: number
  readonly frozenUntil: number
  readonly teamPermille: number
  readonly companyPermille: number
  readonly bountyInxt: bigint
  readonly tiers: readonly [SaleTier, SaleTier]
}

export interface SaleTier {
  readonly endsAtWei: bigint
  readonly bonusPercent: number
  readonly bonusLargePercent: number
}

/** Accounts with a role; each is the deployer if it is not named. */
export interface Receivers {
  /** Account that announces policy changes. */
  readonly governor: string
  /** Account that spends the rent of names. */
  readonly treasury: string
  readonly team: string
  readonly company: string
  readonly bounty: string
}

/** 18 decimals, as ether has. */
const one = 10n ** 18n
const dayS = 24 * 60 * 60
const soldWei = 150_000n * one

/** The white paper's sale: 45,000,000 INXT with all bonuses, and 4,145,000 for team, company and bounty programme. */
export const whitePaperSale: SaleTerms = {
  rate: 300,
  opensAt: Date.UTC(2017, 8, 7, 19) / 1000,
  closesAt: Date.UTC(2017, 8, 28, 19) / 1000,
  minimumWei: 500n * one,
  capWei: soldWei,
  // 30,000 EUR at about 280 EUR an ether, as in the first week of September 2017.
  largeWei: 107n * one,
  refundTermS: 14 * dayS,
  // Six months after the close.
  frozenUntil: Date.UTC(2018, 2, 28, 19) / 1000,
  teamPermille: 25,
  companyPermille: 50,
  bountyInxt: 770_000n * one,
  tiers: [
    { endsAtWei: (soldWei * 15n) / 100n, bonusPercent: 10, bonusLargePercent: 15 },
    { endsAtWei: (soldWei * 30n) / 100n, bonusPercent: 5, bonusLargePercent: 10 },
  ],
}

const production: Policy = {
  names: {
    // Five blocks and more, so that a commitment is older than any pending transaction; a day to come back to it.
    commitmentAgeMinS: 60,
    commitmentAgeMaxS: dayS,
    // A fiftieth of all INXT; after 21 halvings less than half an INXT.
    premiumStartInxt: 1_000_000n * one,
    // Short labels are few (36 of one character, 1,332 of two): their prices make hoarding unprofitable.
    rentsInxt: [2_560n * one, 1_280n * one, 640n * one, 160n * one, 5n * one],
  },
  edges: {
    // Some 200 years of rent of a name: more than an edge gains by one lie.
    stakeMin: 1_000n * one,
    unbondingS: 21 * dayS,
    rewardBips: 1_000,
  },
  payments: {
    // Enough for an edge to collect.
    withdrawalS: 7 * dayS,
    // Payments to oneself are a loss.
    burnedBips: 500,
    // An edge that loses its disk loses the running period, which is less than a hundredth of a month.
    periodS: 6 * 3600,
  },
}

const devnet: Parameters = {
  token: { kind: 'deployer' },
  names: {
    commitmentAgeMinS: 1,
    commitmentAgeMaxS: dayS,
    premiumStartInxt: 1_000n * one,
    rentsInxt: [16n * one, 8n * one, 4n * one, 2n * one, one],
  },
  edges: { stakeMin: 100n * one, unbondingS: 60, rewardBips: 1_000 },
  payments: { ...production.payments, withdrawalS: 60, periodS: 30 },
}

export const deploymentPresets = { production, devnet } as const
export type PresetName = keyof typeof deploymentPresets

/** Supply of a development chain, in INXT wei. */
const devnetCap = 10n ** 12n * one

/** All INXT that can exist after a sale. */
export function saleCap({ capWei, rate, teamPermille, companyPermille, bountyInxt }: SaleTerms): bigint {
  return (capWei * BigInt(rate) * BigInt(1000 + teamPermille + companyPermille)) / 1000n + bountyInxt
}

const tier = '(uint128,uint64,uint64)'
const terms = `(uint256,uint64,uint64,uint128,uint128,uint128,uint64,uint64,uint64,uint64,uint128,${tier},${tier})`

/** The types of every constructor's arguments, as Solidity writes them. */
export const constructorTypes: Readonly<Record<ContractName, readonly string[]>> = {
  InxtToken: ['address', 'uint256', 'address', 'uint256'],
  TokenSale: ['address', terms, '(address,address,address)'],
  Treasury: ['uint256', 'address', 'address'],
  NameRegistry: ['uint256', 'address', 'address', 'address', 'bytes32'],
  NameResolver: ['address', 'string'],
  NameRegistrar: [
    'address',
    'address',
    'address',
    'address',
    'bytes32',
    '(uint256,uint256,uint128,uint128[5])',
  ],
  DomainClaims: ['address'],
  EdgeRegistry: ['address', 'address', 'address', 'uint96', 'uint40'],
  SlashPolicy: ['address', 'uint256'],
  PaymentAccounts: ['address', 'address', 'address', 'uint40', 'uint40'],
  EdgePayments: ['address', 'address', 'address', 'address', 'uint40', 'uint256'],
  TeamRegistry: ['address'],
}

export interface Construction {
  readonly parameters: Parameters
  readonly receivers: Receivers
  readonly deployer: string
  readonly suffix: string
  readonly suffixNode: string
}

const nobody = `0x${'00'.repeat(20)}`

function tokenValues(token: TokenSource, sale: string, deployer: string): unknown[] {
  switch (token.kind) {
    case 'sale':
      return [sale, saleCap(token.terms), nobody, 0]
    case 'supply':
      return [nobody, token.amount, token.holder, token.amount]
    default:
      return [deployer, devnetCap, nobody, 0]
  }
}

/** The arguments of one constructor, if the contracts are at these addresses. */
export function constructorValues(
  name: ContractName,
  at: Readonly<Record<ContractName, string>>,
  { parameters, receivers, deployer, suffix, suffixNode }: Construction,
): unknown[] {
  const { token, names, edges, payments } = parameters
  const { governor, treasury, team, company, bounty } = receivers
  switch (name) {
    case 'InxtToken':
      return tokenValues(token, at.TokenSale, deployer)
    case 'TokenSale':
      return [
        at.InxtToken,
        saleValues(token.kind === 'sale' ? token.terms : whitePaperSale),
        [team, company, bounty],
      ]
    case 'Treasury':
      return [edges.unbondingS, governor, treasury]
    case 'NameRegistry':
      return [edges.unbondingS, governor, at.NameRegistrar, at.NameResolver, suffixNode]
    case 'NameResolver':
      return [at.NameRegistry, suffix]
    case 'NameRegistrar': {
      const policy = [
        names.commitmentAgeMinS,
        names.commitmentAgeMaxS,
        names.premiumStartInxt,
        names.rentsInxt,
      ]
      return [at.NameRegistry, at.NameResolver, at.InxtToken, at.Treasury, suffixNode, policy]
    }
    case 'DomainClaims':
    case 'TeamRegistry':
      return [at.NameRegistry]
    case 'EdgeRegistry':
      return [at.InxtToken, governor, at.SlashPolicy, edges.stakeMin, edges.unbondingS]
    case 'SlashPolicy':
      return [at.EdgeRegistry, edges.rewardBips]
    case 'PaymentAccounts':
      return [at.InxtToken, governor, at.EdgePayments, payments.withdrawalS, payments.periodS]
    case 'EdgePayments':
      return [
        at.PaymentAccounts,
        at.EdgeRegistry,
        at.NameRegistry,
        nobody,
        payments.periodS,
        payments.burnedBips,
      ]
  }
}

function saleValues(sale: SaleTerms): unknown[] {
  const tierValues = (one: SaleTier): unknown[] => [one.endsAtWei, one.bonusPercent, one.bonusLargePercent]
  return [
    sale.rate,
    sale.opensAt,
    sale.closesAt,
    sale.minimumWei,
    sale.capWei,
    sale.largeWei,
    sale.refundTermS,
    sale.frozenUntil,
    sale.teamPermille,
    sale.companyPermille,
    sale.bountyInxt,
    ...sale.tiers.map(tierValues),
  ]
}
