// The payments of `npm run test:long -- upgrade`: edges of release 0.2.0 and of this checkout are paid side by side,
// and then the network replaces its payment contract. Only the notice of 30 days is shortened.

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AbiCoder, encodeBytes32String } from 'ethers/abi'
import { keccak256 } from 'ethers/crypto'
import { toBeHex } from 'ethers/utils'
import { delay } from '../base/io/clock.ts'
import type { Network } from '../client/network-profile.ts'
import { createRpc } from '../registry-contract/io/json-rpc.ts'
import { outputOf, ran, until } from './harness/processes.ts'

interface Shown {
  readonly epoch: { readonly start: number; readonly end: number }
  readonly earnedWei: string
  readonly approvers: { readonly needed: number }
}

const waitMs = 240_000
/** A period of a devnet lasts 30 s. */
const pauseMs = 10_000

export class PaymentUpgrade {
  readonly #data: string
  readonly #network: Network
  readonly #earlier: string
  readonly #present: string

  /** `data` is the folder of a devnet whose sites have readers. */
  constructor(data: string, network: Network, [earlier, present]: readonly [string, string]) {
    this.#data = data
    this.#network = network
    this.#earlier = earlier
    this.#present = present
  }

  /** The owner deposits with the release, and its edges earn. */
  async begin(): Promise<void> {
    await this.#run(
      this.#earlier,
      'account',
      'deposit',
      '100',
      '--daily-max',
      '100',
      '--data',
      this.#data,
      '--yes',
    )
    await this.#due(this.#earlier, 1)
  }

  /** Call it when edge 1 is upgraded. It approves for an old edge, and old edges approve for it. */
  async claimSideBySide(): Promise<void> {
    const upgradedAt = Date.now() / 1000
    await this.#claim(this.#present, 1)
    await this.#due(this.#earlier, 2, upgradedAt)
    await this.#claim(this.#earlier, 2)
    await this.#claim(this.#present, 1)
    for (const program of [this.#earlier, this.#present]) {
      const payments = await this.#run(program, 'earnings', 'verify', '--data', this.#data)
      assert.equal(payments.length, 3)
    }
  }

  /** Call it when all edges are upgraded. `restart` starts them again with the new addresses. */
  async replaceContract(restart: () => Promise<void>): Promise<void> {
    const { rpc, addressesFile, walletFile } = this.#network
    const [present, data] = [this.#present, ['--data', this.#data]]
    const before = JSON.parse(await readFile(addressesFile, 'utf8'))
    const out = dirname(addressesFile)
    await writeFile(join(out, `${before.chainId}.json`), JSON.stringify(before))
    const governor = join(out, 'governor.json')
    await writeFile(
      governor,
      JSON.stringify({ ...JSON.parse(await readFile(walletFile, 'utf8')), account: 9 }),
    )
    const signed = ['--wallet', governor, '--yes']
    const { file, contracts } = await this.#run(
      present,
      'deploy',
      '--replace-payments',
      '--rpc',
      rpc,
      '--out',
      out,
      ...signed,
    )
    await writeFile(addressesFile, await readFile(file))
    const chain = [...data, '--addresses', addressesFile]
    const [successor, predecessor] = [contracts.EdgePayments.address, before.contracts.EdgePayments.address]
    await this.#run(present, 'powers', 'grant', 'collector', successor, ...chain, ...signed)
    await this.#run(present, 'powers', 'revoke', 'collector', predecessor, ...chain, ...signed)
    await restart()
    // Edge 3 has never collected, and the owner has set no terms.
    const { epoch } = await this.#claim(present, 3)
    const { balanceWei } = await this.#run(present, 'account', 'show', ...chain)
    await this.#endNotice(contracts.PaymentAccounts.address, successor, predecessor)
    const moved = await this.#run(present, 'account', 'allow', ...chain, '--yes')
    assert.equal(moved.balanceWei, balanceWei)
    assert.equal(moved.terms.edges.length, this.#network.edges.length, JSON.stringify(moved.terms))
    const bill = await this.#claim(present, 3)
    assert.deepEqual([bill.epoch.start, bill.approvers.needed], [epoch.end, 0], 'each period is paid once')
    await this.#run(present, 'earnings', 'verify', ...chain)
  }

  #onEdge(number: number): string[] {
    const folder = join(this.#data, `edge-${number}`)
    return ['--data', folder, '--config', join(folder, 'edge.json')]
  }

  /** Waits until a period that ends after the second `after` is due. */
  async #due(program: string, edge: number, after = 0): Promise<void> {
    await until(`edge ${edge} has earned something`, waitMs, async () => {
      const { claims } = await this.#run(program, 'earnings', 'show', ...this.#onEdge(edge))
      return claims[0]?.epoch.end > after || delay(pauseMs)
    })
  }

  async #claim(program: string, edge: number): Promise<Shown> {
    await this.#due(program, edge)
    const [claim]: [Shown] = await this.#run(program, 'earnings', 'claim', ...this.#onEdge(edge), '--yes')
    const how = claim.approvers.needed > 0 ? 'a voucher' : 'the terms of the owner'
    const version = program === this.#earlier ? 'the release' : 'this checkout'
    console.log(`edge ${edge} collected ${Number(claim.earnedWei) / 1e18} INXT by ${how}, with ${version}`)
    return claim
  }

  /** Edges count by the real clock, so the announced times are rewritten instead of moving the chain's time. */
  async #endNotice(accounts: string, successor: string, predecessor: string): Promise<void> {
    const rpc = createRpc({ url: this.#network.rpc })
    const slotOf = (key: string, slot: string): string =>
      keccak256(AbiCoder.defaultAbiCoder().encode(['uint256', 'uint256'], [key, slot]))
    // `Powers.grants` is in the first slot. A grant has its start in the lowest 64 bits, and its end above them.
    const grants = slotOf(encodeBytes32String('collector'), '0')
    const now = BigInt(Math.floor(Date.now() / 1000))
    await rpc.call('anvil_setStorageAt', [accounts, slotOf(successor, grants), toBeHex(now, 32)])
    await rpc.call('anvil_setStorageAt', [
      accounts,
      slotOf(predecessor, grants),
      toBeHex((now << 64n) | 1n, 32),
    ])
    await rpc.call('evm_mine', [])
    await rpc.close()
  }

  async #run(program: string, ...words: string[]) {
    return JSON.parse(
      outputOf(await ran(process.execPath, [program, ...words, '--json']), `${program} ${words.join(' ')}`),
    )
  }
}
