// What an import cannot carry over, and the problems that both programs have in common.

export interface Problem {
  /** Identifies a problem that a later step rewords. */
  readonly code?: 'no-forwarder'
  readonly what: string
  /** What the user can do. */
  readonly hint: string
  /** Whether the household loses a protection, or something that it needs to get online. */
  readonly isImportant?: boolean
}

/** Something that is not carried over, or not exactly. */
export interface Omission extends Problem {
  /** The key, or the file and line. */
  readonly place: string
  /** The rule, address or name there. */
  readonly entry?: string
}

export const dhcpServer: Problem = {
  what: 'The DHCP server is not carried over. Without one, devices get no address and go offline.',
  hint: 'Switch on DHCP in the router before you stop the old program, and enter the static leases there.',
  isImportant: true,
}
export const blockingOff: Problem = {
  what: 'Blocking was switched off, but the imported lists and rules apply.',
  hint: 'Pause them with `inxt resolver pause`, or switch lists off on the page.',
}
export const blockingAddress: Problem = {
  what: 'Blocked names cannot lead to a server of your own. They get 0.0.0.0.',
  hint: 'Choose another answer with `blockedAnswer`.',
}
export const anyNetwork: Problem = {
  what: 'Clients of any network were answered. The resolver answers only the networks in `allow`.',
  hint: 'Add those of a VPN or of other subnets there.',
}
export const invalidEntry: Problem = {
  what: 'The entry has no valid name or address.',
  hint: 'Correct it, and add it on the page.',
}
