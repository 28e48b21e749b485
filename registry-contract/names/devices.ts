// The further keys with which members of a private network act, and the links that admit them
// (docs/design/private-networks.md).

import type { TeamChange } from './team-change.ts'

export type DeviceChange = Extract<
  TeamChange,
  { kind: 'deviceLinkCreated' | 'deviceAdded' | 'deviceRevoked' }
>

export interface Device {
  readonly account: string
  /** Account of the member for whom the device acts. */
  readonly member: string
  readonly name: string
  /** In ms since the epoch, like all times in this file. */
  readonly addedAt: number
  /** Account that created the link: the member, another device, or an administrator. */
  readonly linkedBy: string
  readonly isRevoked: boolean
}

export interface DeviceLink {
  readonly member: string
  readonly by: string
  readonly expiresAt: number
  /** Set when the link is used or replaced, or when its member or its creator is removed. */
  readonly isEnded: boolean
}

export const idOf = (account: string): string => account.slice(2, 10)

export const deviceLinkMs = 15 * 60_000

export const isDeviceChange = (change: TeamChange): change is DeviceChange =>
  ['deviceLinkCreated', 'deviceAdded', 'deviceRevoked'].includes(change.kind)

/** Returns the text with which the key of a link admits one account. */
export const deviceText = (account: string): string => `INXT device\naccount: ${account}`

export const endedLinkText = 'the link was used, has expired, or was replaced by a newer one'
export const newLinkHint =
  'Create a new link where you are signed in: under your name in the dashboard, or with ' +
  '`inxt network device link`. An administrator can also create one for you.'

export class Devices {
  readonly #devices = new Map<string, Device>()
  /** By the address of their key. */
  readonly #links = new Map<string, DeviceLink>()

  get(account: string): Device | undefined {
    return this.#devices.get(account)
  }

  /** Includes those that were revoked. */
  all(): Device[] {
    return [...this.#devices.values()]
  }

  validOf(member: string): Device[] {
    return this.all().filter(device => device.member === member && !device.isRevoked)
  }

  /** Returns the valid devices among those of `everLinkedBy`. */
  linkedBy(accounts: readonly string[], spared?: string): Device[] {
    return this.everLinkedBy(accounts, spared).filter(({ isRevoked }) => !isRevoked)
  }

  /**
   * Returns the devices that the accounts linked, directly or through other devices. Leaves out the device `spared`
   * and those that it linked.
   */
  everLinkedBy(accounts: readonly string[], spared?: string): Device[] {
    const linkers = new Set(accounts)
    const linked: Device[] = []
    // One pass is enough, because a device is added after the one that linked it.
    for (const device of this.#devices.values()) {
      if (!linkers.has(device.linkedBy) || linkers.has(device.account) || device.account === spared) continue
      linkers.add(device.account)
      linked.push(device)
    }
    return linked
  }

  /** Returns the accounts of the devices, and of all devices that they have ever linked. */
  withLinked(accounts: readonly string[]): string[] {
    return [...accounts, ...this.everLinkedBy(accounts).map(device => device.account)]
  }

  link(key: string): DeviceLink | undefined {
    return this.#links.get(key)
  }

  linksOf(member: string): DeviceLink[] {
    return [...this.#links.values()].filter(link => link.member === member)
  }

  apply(change: Exclude<DeviceChange, { kind: 'deviceRevoked' }>, by: string, at: number): void {
    if (change.kind === 'deviceLinkCreated') {
      const { key, member } = change
      this.#endLinks(link => link.member === member)
      this.#links.set(key, { member, by, expiresAt: at + deviceLinkMs, isEnded: false })
      return
    }
    const { account, key, name } = change
    const link = this.#links.get(key)
    if (link === undefined) return
    this.#links.set(key, { ...link, isEnded: true })
    const { member, by: linkedBy } = link
    this.#devices.set(account, { account, member, name, addedAt: at, linkedBy, isRevoked: false })
  }

  /** Revokes the devices among the accounts, and ends the links by or for any of them. */
  end(accounts: readonly string[]): void {
    for (const account of accounts) {
      const device = this.#devices.get(account)
      if (device !== undefined) this.#devices.set(account, { ...device, isRevoked: true })
    }
    this.#endLinks(({ member, by }) => accounts.includes(member) || accounts.includes(by))
  }

  #endLinks(isMeant: (link: DeviceLink) => boolean): void {
    for (const [key, link] of this.#links)
      if (!link.isEnded && isMeant(link)) this.#links.set(key, { ...link, isEnded: true })
  }
}
