// Plans a deployment: which contracts must be created, in which order, at which addresses.
//
// Some contracts refer to each other (the registry to its registrar, and back), so an address must be known before
// its contract exists. With CREATE it is: an address is a hash of the deployer and its transaction number, so the
// addresses of the next transactions are known. An existing contract is kept if the chain still has it and its
// creation code is unchanged; a contract that depends on a new one is created again, too. So an interrupted
// deployment continues where it stopped, and a complete one is not changed. Rejected: CREATE2, whose address contains
// a hash of the constructor's arguments, so that two contracts cannot know each other.

import { createHash } from 'node:crypto'

export interface Created {
  /** Lower case, with 0x. */
  readonly address: string
  /** keccak256 of the deployed code. */
  readonly codeHash: string
  /** SHA-256 of the creation code with its arguments, to detect changed contracts or parameters. */
  readonly creationHash: string
  readonly blockNumber: number
}

export interface Step<Name extends string> {
  readonly name: Name
  readonly address: string
  /** Creation code with its arguments, in hexadecimal with 0x. */
  readonly creation: string
  readonly creationHash: string
  /** The existing contract, if any. The others are created in order, with no transaction in between. */
  readonly kept: Created | undefined
}

export interface PlanOptions<Name extends string> {
  /** In creation order. */
  readonly names: readonly Name[]
  /** Returns the creation code of one contract, given the addresses of all. */
  readonly creationOf: (name: Name, addresses: Readonly<Record<Name, string>>) => string
  /** Contracts that still exist on chain. */
  readonly kept: ReadonlyMap<Name, Created>
  /** Returns the address that the deployer's `k`-th next transaction creates. The next one is 0. */
  readonly addressOf: (k: number) => string
}

export function planSteps<Name extends string>(options: PlanOptions<Name>): Step<Name>[] {
  const { names, creationOf, addressOf } = options
  const kept = new Map(options.kept)
  // Every round removes at least one contract, so the loop ends.
  for (;;) {
    let next = 0
    const pairs = names.map(name => [name, kept.get(name)?.address ?? addressOf(next++)])
    const addresses = Object.fromEntries(pairs) as Record<Name, string>
    const steps = names.map(name => {
      const creation = creationOf(name, addresses)
      const creationHash = createHash('sha256').update(creation).digest('hex')
      return { name, address: addresses[name], creation, creationHash, kept: kept.get(name) }
    })
    const stale = steps.filter(step => step.kept && step.kept.creationHash !== step.creationHash)
    if (stale.length === 0) return steps
    for (const { name } of stale) kept.delete(name)
  }
}
