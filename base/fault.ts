// Failures of the outside world, as values from a closed list.
//
// A Fault stands for a failure outside this code: malformed bytes, a port in use, a peer that does not answer. It has a
// code for programs and three lines for people: what happened, what it means, what to try. Bugs in this code are failed
// assertions instead. The outermost layer (a command, a socket handler) catches Faults and turns them into a DNS or
// HTTP status, an exit code or a counter. docs/reference/errors.md is generated from this list.

import { printableLines } from './text/printable-text.ts'

/** Every code with its meaning and a hint, in words that fit each occurrence. */
export const faultCodes = {
  'bytes/malformed': [
    'The data is malformed.',
    'Check the sender: the data was rejected and nothing was changed.',
  ],
  'bytes/too-large': ['The input exceeds its size limit.', 'Send less, or raise the setting named above.'],
  'config/invalid': ['The configuration contains an error.', 'Fix every error listed above, then try again.'],
  'config/unreadable': [
    'A required file cannot be read.',
    'Check that the file exists and that you have permission to read it.',
  ],
  'net/port-taken': [
    'Another program uses the port.',
    'Stop that program, or choose another port. On Linux, `sudo ss -tulpn` names the program.',
  ],
  'net/unreachable': [
    'The other side refused the connection, closed it, or did not respond.',
    'Check that it is running and that the address is correct.',
  ],
  'net/limited': [
    'This client used up its share of the edge.',
    'Try again in a few seconds, or use another edge.',
  ],
  'edge/failed': [
    'The edge sent an error or a response that this version cannot use.',
    'Try again, or use another edge. `inxt status` shows the version of each edge.',
  ],
  'edge/not-upgraded': [
    'The new release was not installed.',
    'Fix the cause, and run the same command again.',
  ],
  'state/broken': ['A file that an earlier run saved is damaged.', 'Move the file away to start without it.'],
  'state/unwritten': [
    'A file cannot be written. Its previous content is unchanged.',
    'Check that the disk has free space and that you have permission to write there.',
  ],
  'state/locked': [
    'Another process uses this data folder.',
    'Stop that process, or choose another folder with --data.',
  ],
  'state/copied': [
    'Another running edge has the identity of this one. One of the two data folders is a copy.',
    'Stop the other edge first, or delete identity.pem in the copy to make it a new edge.',
  ],
  'state/replaced': [
    'A restore on another server has replaced this edge. Its data is kept.',
    'Leave it off. `inxt doctor` on this server says how to return to it.',
  ],
  'store/full': ['The store has no free space left.', 'Raise store.bytesMax, or publish less.'],
  'content/missing': [
    'No reachable provider has this content.',
    'Wait until a provider is reachable again, or publish the content again.',
  ],
  'content/mismatch': [
    'The received bytes do not match the requested hash.',
    'Nothing to do: the bytes were rejected and another provider is tried.',
  ],
  'content/denied': [
    'The operator of this edge refuses to store and serve this content.',
    'Leave that content out, or ask the operator. `inxt deny list` shows the rules.',
  ],
  'content/unsupported': [
    'This type of content is not supported.',
    'Use UnixFS files and folders whose hashes are SHA-2, SHA-3 or BLAKE of at least 256 bits.',
  ],
  'function/failed': [
    'The function of the site has an error.',
    'Its owner must fix it. `inxt dev` shows the same error.',
  ],
  'function/limited': [
    'The functions of the site have used up their share of the edge, or wait for another edge.',
    'Try again in a few seconds. docs/features/functions.md lists the limits.',
  ],
  'function/unavailable': ['This edge does not run functions.', 'Use another edge.'],
  'app/failed': [
    'The application cannot run on this machine.',
    '`inxt app logs NAME` shows what the application printed.',
  ],
  'certificate/refused': ['No certificate was issued for this name.', 'The edge tries again later.'],
  'chain/unreachable': [
    'Without the chain, names can be neither looked up nor changed.',
    'Check that the endpoint is running and that its address is correct. `inxt status` shows which one is used.',
  ],
  'chain/reverted': ['The contract rejected the transaction.', 'Nothing was changed.'],
  'chain/edge-left': [
    'DNS does not list an edge that has left the registry.',
    'Stop the edge, or register it again.',
  ],
  'chain/disputed': [
    'A removed server may still be running and impersonating the network. Nothing was changed.',
    'Ask an administrator which server is right, and run `inxt network add` with its edge:// URL. ' +
      'Remove the other one from the parent zone. A build server needs a new key.',
  ],
  'chain/mismatch': [
    'This folder belongs to another chain.',
    'Use an endpoint of the matching chain, or an empty data folder.',
  ],
  'proof/invalid': [
    'The proof is not valid.',
    'Use another peer or endpoint. The failed step is named above.',
  ],
  'dns/conflict': [
    'Somebody else changed the same records at the same time.',
    'Review them with `inxt domain dns list`, and run the command again.',
  ],
  'dns/too-few-copies': [
    'The change is served, but would be lost if one disk failed.',
    'Start the missing edges, free their disks, or remove them from the network. They then fetch the change.',
  ],
  'dns/drops-mail': [
    'Mail to the domain would no longer arrive, so nothing was changed.',
    'Keep its MX records, or use --drop-mx if this is what you want.',
  ],
  'dns/bogus': [
    'Resolvers that validate DNSSEC would reject the domain, so nothing was changed.',
    'Use --keys to select the folder with its keys, or remove its DS record at the registrar and wait a day.',
  ],
  'name/invalid': [
    'The name is not a valid label.',
    'Use 1 to 63 characters from a-z, 0-9 and "-", without "-" at the start or end.',
  ],
  'name/taken': [
    'The name is already registered.',
    'Choose another name, or use the wallet that owns this one.',
  ],
  'wallet/locked': [
    'The key of the wallet cannot be used.',
    'Enter the correct passphrase, or choose another wallet with --wallet.',
  ],
  'wallet/empty': [
    'The wallet does not hold enough to pay for this.',
    'Send it the amount named above, then run the command again.',
  ],
  'wallet/refused': [
    'The costs were not confirmed, so nothing was spent.',
    'Answer y, or run the command with --yes.',
  ],
  'wallet/replaced': [
    'Another wallet with the same key cancelled or replaced the transaction.',
    'Check the recent transactions of the account. If this one is still missing, run the same command again.',
  ],
  'input/invalid': ['The input is not valid.', 'Add --help to the command to see its options.'],
  'input/declined': ['The action was not confirmed.', 'Answer y, or run the command with --yes.'],
  'access/denied': [
    'The edge did not accept the permission for this request.',
    'Use the wallet of an owner or a member, or a key that may do this.',
  ],
  'payment/refused': [
    'An edge or the payment contract refused the request.',
    '`inxt earnings show` and `inxt account show` list the current state.',
  ],
  'rule/weakens': [
    'The site would be less protected, so nothing was changed.',
    'Keep these rules in _proxy.json, or accept that with --weaken-protection. Those of `inxt rule add` always stay.',
  ],
  'rule/unconfirmed': [
    'The change is in effect at the edges that confirmed it. The others fetch it when they reach one of those.',
    'Repair or remove the edges named above. Run the command again to confirm the change.',
  ],
  'secret/refused': ['The edge did not store the secret.', 'Fix the cause, then set the secret again.'],
  'service/refused': [
    'The edge did not accept the registration of the service.',
    'Register with the wallet that owns the name.',
  ],
  'publish/refused': ['The edge did not accept the publication.', 'Read the reason above.'],
  'publish/discloses': [
    'Anyone could read this version, so nothing was sent.',
    'Keep the site private with --encrypt and its key, or open it with --make-public.',
  ],
  'publish/stopped': [
    'The version seems to be private, incomplete or outdated, so the site stays as it is.',
    'Correct the version, or state an exception with "allow" in inxt.json.',
  ],
  'publish/unsupported': [
    'The site would lack these parts of the project, so nothing was sent.',
    'Change the project as described above, or leave these parts out with --skip-unsupported.',
  ],
  'publish/locks-out': [
    'The existing links and passphrases would not open this version, so nothing was sent.',
    'Use the key or passphrase of the last version, or change it on purpose with --new-key.',
  ],
  'publish/broken': [
    'The change would break pages that work, so the site stays as it is.',
    'Fix the error that `inxt logs` shows, or make the change anyway with --skip-trial.',
  ],
  'publish/timeout': [
    'The network did not confirm in time.',
    'Run the same command again. It continues where it stopped.',
  ],
  'publish/too-few-copies': [
    'The name was not changed, because the site would be lost if one edge failed.',
    'Run the command again when more edges are available.',
  ],
  'publish/conflict': [
    'Another publication changed the name at the same time.',
    'Check `inxt history`. Run the command again if your version is still wanted.',
  ],
  'build/failed': [
    'The build command of the project failed, so nothing was published.',
    'Read its output above. The command is in inxt.json.',
  ],
  'tool/missing': ['A required program is not installed.', 'Install the program named above.'],
} as const satisfies Record<string, readonly [meaning: string, hint: string]>

/** For `state/replaced`. The systemd unit names it, and does not restart the edge after it. */
export const replacedExitCode = 78

export type FaultCode = keyof typeof faultCodes

/** Overrides for default texts that mention the command line. */
const responseTexts: Partial<Record<FaultCode, readonly [meaning: string | undefined, hint: string]>> = {
  'input/invalid': ['The request contains an error.', 'Fix the error above, then try again.'],
  'input/declined': [undefined, 'Try again, and confirm the action.'],
  'state/locked': [undefined, 'Stop that process first.'],
  'chain/mismatch': [undefined, 'Use an endpoint of the matching chain.'],
  'wallet/locked': [undefined, 'Enter the correct passphrase, or use another wallet.'],
  'wallet/refused': [undefined, 'Try again, and confirm the costs.'],
  'wallet/empty': [undefined, 'Send it the amount named above, then try again.'],
  'wallet/replaced': [
    undefined,
    'Check the recent transactions of the account. If this one is missing, try again.',
  ],
  'dns/conflict': [undefined, 'Review the records, and try again.'],
  'dns/drops-mail': [undefined, 'Keep its MX records, or confirm their removal.'],
  'dns/bogus': [undefined, 'Use its keys, or remove its DS record at the registrar and wait a day.'],
  'rule/weakens': [undefined, 'Keep these rules, or confirm their removal.'],
  'rule/unconfirmed': [undefined, 'Repair or remove the edges named above, and try again.'],
  'publish/timeout': [undefined, 'Try again. The change continues where it stopped.'],
  'publish/conflict': [undefined, 'Check the versions of the site. Try again if yours is still wanted.'],
  'publish/unsupported': [undefined, 'Change the project as described above.'],
  'publish/discloses': [undefined, 'Encrypt the version, or make the site public on purpose.'],
  'publish/locks-out': [undefined, 'Use the key or passphrase of the last version.'],
  'publish/broken': [undefined, 'Fix the error that the log of the site shows.'],
  'publish/too-few-copies': [undefined, 'Try again when more edges are available.'],
}

/** Meaning of `name/invalid` if a valid label has no owner or no site. */
export const unknownNameMeaning = 'The edge knows no such site.'

export interface FaultOptions {
  readonly meaning?: string | undefined
  readonly hint?: string | undefined
  /** Advice for a terminal, which follows `hint`. */
  readonly terminalHint?: string | undefined
  readonly cause?: unknown
  readonly details?: FaultDetails | undefined
}

/** Facts for the program that handles a Fault. They travel with it between processes, so check each before use. */
export type FaultDetails = Readonly<Record<string, unknown>>

export class Fault extends Error {
  readonly code: FaultCode
  /** What to try next. Defaults to the standard hint for the code. */
  readonly hint: string
  /** The end of `hint` that needs a terminal, because it names a command or an option. May be empty. */
  readonly terminalHint: string
  /** What the error means. The standard text for the code, unless the code covers several cases. */
  readonly meaning: string
  readonly details: FaultDetails | undefined

  constructor(code: FaultCode, what: string, options: FaultOptions = {}) {
    super(printableLines(what), options.cause === undefined ? undefined : { cause: options.cause })
    this.name = 'Fault'
    this.code = code
    this.details = options.details
    this.meaning = printableLines(options.meaning ?? faultCodes[code][0])
    this.terminalHint = printableLines(options.terminalHint ?? '')
    const hint = printableLines(options.hint ?? faultCodes[code][1])
    // The options may be another Fault, whose hint is complete.
    this.hint = hint.endsWith(this.terminalHint) ? hint : `${hint} ${this.terminalHint}`
  }

  /** Returns the three lines of an error message. */
  lines(): [what: string, meaning: string, hint: string] {
    return [this.message, this.meaning, this.hint]
  }

  /** Returns the three lines for an HTTP response, without references to the command line. */
  responseLines(): [what: string, meaning: string, hint: string] {
    const [listedMeaning, listedHint] = faultCodes[this.code]
    const [meaning, hint] = responseTexts[this.code] ?? []
    return [
      this.message,
      this.meaning === listedMeaning ? (meaning ?? this.meaning) : this.meaning,
      this.hint === listedHint ? (hint ?? this.hint) : this.hint,
    ]
  }
}

export function withoutTerminalHint({ hint, terminalHint }: Pick<Fault, 'hint' | 'terminalHint'>): string {
  return hint.slice(0, hint.length - terminalHint.length).trimEnd()
}

export function isFault(error: unknown, code?: FaultCode): error is Fault {
  return error instanceof Fault && (code === undefined || error.code === code)
}

/** Turns a Fault into undefined in a `catch`. A bug stays an error. */
export function withoutFault(error: unknown): undefined {
  if (!isFault(error)) throw error
  return undefined
}

/** For `catch`: makes a Fault the result, and throws other errors. */
export function asFault(error: unknown): Fault {
  if (!isFault(error)) throw error
  return error
}

/** Returns undefined if the synchronous `action` throws a Fault, or with `code`, only that one. */
export function unlessFault<T>(action: () => T, code?: FaultCode): T | undefined {
  try {
    return action()
  } catch (error) {
    if (!isFault(error, code)) throw error
    return undefined
  }
}

/** Detects bugs in this code, in production too. Never catch the error to ignore it. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new Error(`assertion failed: ${message}`)
}

/** Texts that fill a field of a JSON error, but add nothing to the message above them. */
const fillers = [
  faultCodes['input/invalid'][0],
  ...faultCodes['config/invalid'],
  faultCodes['publish/refused'][1],
  ...responseTexts['input/invalid']!,
]

export function withoutFillers(text: string): string {
  return fillers.reduce((rest: string, filler = '') => rest.replace(filler, ''), text).trim()
}

export function isStandardMeaning(text: string): boolean {
  return [...Object.values(faultCodes), ...Object.values(responseTexts)].some(([meaning]) => meaning === text)
}

export function malformed(what: string): never {
  throw new Fault('bytes/malformed', what)
}
