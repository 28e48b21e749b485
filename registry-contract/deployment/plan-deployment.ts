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
  /** It is in lower case, with 0x. */
  readonly address: string
  /** This is the keccak256 of the deployed code. */
  readonly codeHash: string
  /** The SHA-256 of the creation code with its arguments reveals edited contracts and other parameters. */
  readonly creationHash: string
  readonly blockNumber: number
}

export interface Step<Name extends string> {
  readonly name: Name
  readonly address: string
  /** The creation code includes its arguments, as 0x and hexadecimal digits. */
  readonly creation: string
  readonly creationHash: string
  /** This contract exists already. Steps without one are created in order, without a transaction in between. */
  readonly kept: Created | undefined
}

export interface PlanOptions<Name extends string> {
  /** The contracts are created in this order. */
  readonly names: readonly Name[]
  /** Returns the creation code of one contract, given the addresses of all. */
  readonly creationOf: (name: Name, addresses: Readonly<Record<Name, string>>) => string
  /** The chain still has these contracts. */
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
