// How long an edge serves a site whose owner cannot pay. There is no credit for good customers: a new name would be a
// new customer. What an owner can get for nothing costs less than the rent of a name (`npm run sim -- economy`).

export interface Funds {
  /** The unit is INXT wei. */
  readonly balance: bigint
  readonly dailyMax: bigint
  /** Approvers sign from this second on. It is 0 for an account without them. */
  readonly approversFrom: number
}

/** Whether edges can collect anything from the account. */
export function isFunded({ balance, dailyMax, approversFrom }: Funds): boolean {
  return balance > 0n && dailyMax > 0n && approversFrom !== 0
}

/** Returns the second until which the balance lasts at least, or undefined if edges may take nothing. */
export function fundedUntil(
  { balance, leaving, dailyMax }: Pick<Funds, 'balance' | 'dailyMax'> & { readonly leaving: bigint },
  now: number,
): number | undefined {
  if (dailyMax === 0n) return undefined
  const left = balance > leaving ? balance - leaving : 0n
  return now + Number((left * 86_400n) / dailyMax)
}

/** Counts what owners without funds used of one edge. All amounts are INXT wei. */
export class Credit {
  readonly #unpaid = new Map<string, bigint>()

  /** Call it after each period for every owner that used something, and for those who are refused. */
  update(payer: string, used: bigint, funds: Funds): void {
    if (isFunded(funds)) this.#unpaid.delete(payer)
    else this.#unpaid.set(payer, used + (this.#unpaid.get(payer) ?? 0n))
  }

  /** Returns the owners whose sites are refused. */
  refused(credit: bigint): string[] {
    return [...this.#unpaid].flatMap(([payer, unpaid]) => (unpaid > credit ? [payer] : []))
  }
}
