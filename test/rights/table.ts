// Who may do what in a team. This table is written by hand, so that it checks registry-contract/names/rights.ts.
//
// test/e2e/rights.test.ts tries each entry with each caller, and docs/reference/rights.md prints it.

import type { Action } from '../../registry-contract/names/rights.ts'
import type { KeyScope, TeamRole } from '../../registry-contract/names/team-change.ts'

/** `shop` and `spare` are sites, `shop.test` is a domain of `shop`, and CID is its live version. */
export interface Command {
  readonly line: string
  /** A caller with the right gets this error, because the test lacks what the command needs next. */
  readonly ends?: RegExp
  /** A key with this scope lacks the right, and may run the command for what it has made itself. */
  readonly alsoFor?: KeyScope
}

export type Protocol = keyof typeof protocolTexts
export const protocolTexts = {
  content: 'a transaction that changes the content',
  text: 'a transaction that changes a text record',
  claim: 'a transaction that claims a domain',
  invitation: 'a transaction that invites',
  redis: 'Redis',
  tsig: 'RFC 2136',
} as const

export interface Right {
  readonly what: string
  /** The routes of the API with these actions belong to the row. */
  readonly actions: readonly Action[]
  readonly roles: readonly TeamRole[]
  /** A key needs one of these. */
  readonly scopes: readonly KeyScope[]
  /** Whether a deploy key always has the right, or needs the scope of the same name. */
  readonly deployKey?: 'yes' | 'scope'
  /** The right is the same for a member or key of other sites. */
  readonly isForNetwork?: true
  readonly commands: readonly (string | Command)[]
  readonly protocols?: readonly Protocol[]
}

const everybody = ['administrator', 'publisher', 'viewer'] as const
const publishers = ['administrator', 'publisher'] as const
const noApplication = /there is no application/

export const rights: readonly Right[] = [
  {
    what: 'publish and roll back',
    actions: ['publish'],
    roles: publishers,
    scopes: ['publish'],
    deployKey: 'yes',
    commands: [
      'publish site shop',
      'promote shop CID',
      'rollback shop CID',
      'unpublish spare --yes',
      'proxy spare https://origin.test --replace --yes',
      'proxy spare --url https://origin.test --yes',
      'follow spare --stop --yes',
      { line: 'app deploy compose.yaml spare --yes', ends: /No server of this network runs applications/ },
      { line: 'app scale shop 1 --yes', ends: noApplication },
      'app remove shop --yes',
    ],
    protocols: ['content'],
  },
  {
    what: 'publish previews',
    actions: ['publish-previews'],
    roles: publishers,
    scopes: ['publish-previews', 'publish'],
    deployKey: 'yes',
    commands: ['publish site shop --preview'],
  },
  {
    what: 'see the previews of others',
    actions: ['previews'],
    roles: everybody,
    scopes: ['previews', 'publish'],
    deployKey: 'yes',
    commands: [{ line: 'preview-link shop', alsoFor: 'publish-previews' }],
  },
  {
    what: 'read logs and rules',
    actions: ['logs'],
    roles: everybody,
    scopes: ['logs'],
    deployKey: 'scope',
    commands: ['logs shop', 'app logs shop', 'rule list shop', 'rule bans shop'],
  },
  {
    what: 'read statistics',
    actions: ['statistics'],
    roles: everybody,
    scopes: ['statistics'],
    deployKey: 'scope',
    commands: ['stats shop'],
  },
  {
    what: 'read the query statistics of a domain',
    actions: [],
    roles: everybody,
    scopes: ['statistics'],
    commands: ['domain queries shop.test'],
  },
  {
    what: 'list the names of secrets, and choose trusted edges',
    actions: ['secretNames', 'trust'],
    roles: publishers,
    scopes: ['secrets'],
    deployKey: 'scope',
    commands: ['secret list shop'],
  },
  {
    what: 'change secrets',
    actions: ['secrets'],
    roles: publishers,
    scopes: ['secrets'],
    commands: [
      { line: 'secret set A shop --yes', ends: /has 0 bytes/ },
      'secret import secrets.env shop --yes',
      'secret remove B shop',
    ],
  },
  {
    what: 'use stored values',
    actions: ['values'],
    roles: publishers,
    scopes: ['values'],
    deployKey: 'scope',
    commands: [
      'kv put a shop',
      'kv get a shop',
      'kv list shop',
      'kv delete b shop',
      'kv home shop',
      'bucket put files/a compose.yaml shop',
      'bucket list files shop',
      'bucket get files/a object.bin shop',
      'bucket delete files/b shop',
      'redis shop',
      'db list shop',
      'db home shop',
      'db query ANALYZE shop --database main',
      'db migrate shop --database main --folder migrations',
      'db import migrations/1.sql shop --database main',
      'db export export.sql shop --database main',
      'db delete shop --database main --yes',
      'db restore shop --database main --to last --yes',
    ],
    protocols: ['redis'],
  },
  {
    what: 'run commands in an application',
    actions: ['command'],
    roles: publishers,
    scopes: ['command'],
    deployKey: 'scope',
    commands: [
      { line: 'app exec shop true', ends: noApplication },
      { line: 'app restart shop', ends: noApplication },
      { line: 'app stop shop', ends: noApplication },
      { line: 'app start shop', ends: noApplication },
      { line: 'app volume export shop data volume.tar', ends: noApplication },
      { line: 'app volume import shop data site.tar --yes', ends: noApplication },
    ],
  },
  {
    what: 'purge',
    actions: ['purge'],
    roles: publishers,
    scopes: ['purge'],
    deployKey: 'scope',
    commands: ['purge shop --all', 'key purge shop'],
  },
  {
    what: 'pin',
    actions: ['pin'],
    roles: publishers,
    scopes: ['pin'],
    deployKey: 'yes',
    commands: [],
  },
  {
    what: 'register services',
    actions: ['services'],
    roles: publishers,
    scopes: ['services'],
    deployKey: 'yes',
    commands: [
      'service register web --type http --port 80 --host 192.0.2.1 --under shop --yes',
      'service remove web --under shop --yes',
    ],
  },
  {
    what: 'change domains and their records',
    actions: ['dns'],
    roles: publishers,
    scopes: ['dns'],
    commands: [
      'domain claim other.test shop --yes',
      'domain dns add shop.test a TXT FRESH',
      'domain dns set shop.test b TXT FRESH',
      'domain dns undo shop.test',
      'domain dns remove shop.test a TXT',
      'domain dns sign shop.test',
      'domain dns unsign shop.test',
      'key dns add shop.test FRESH',
      'key dns adopt shop.test FRESH',
      'key dns revoke shop.test FRESH',
      'domain dns secondary add shop.test 192.0.2.2 --key-name transfer',
      'domain dns secondary remove shop.test 192.0.2.2',
      'domain import other.test other.zone --site shop --unsigned',
      'key dns add other.test FRESH --out FRESH.key',
      {
        line: 'domain dns primary set other.test 127.0.0.1:9 --tsig-file FRESH.key',
        ends: /the transfer from/,
      },
      { line: 'domain dns primary remove other.test', ends: /has no primary/ },
      'domain release other.test --yes',
    ],
    protocols: ['claim', 'tsig'],
  },
  {
    what: 'change the rules, keys, passwords and links of a site',
    actions: ['manage'],
    roles: publishers,
    scopes: [],
    commands: [
      'rule add spare redirect / --path /old',
      'rule remove spare redirect',
      'rule unban spare all',
      'key new FRESH --site shop --yes',
      'key revoke FRESH --yes',
      'key deploy new spare --out FRESH.json --yes',
      'key deploy revoke spare --yes',
      'key purge spare --revoke --yes',
      'redis spare --revoke --yes',
      'redis spare --eviction noeviction --yes',
      'redis shop --recover --yes',
      'preview-link spare --revoke --yes',
      'name set spare --zone-delegate none --yes',
    ],
    protocols: ['text'],
  },
  {
    what: 'invite and remove, change roles, and set notifications and partners',
    actions: ['administer'],
    roles: ['administrator'],
    scopes: [],
    isForNetwork: true,
    commands: [
      'network invite viewer',
      'network revoke INVITATION',
      'network role guest publisher --site spare',
      'network assign shop guest --yes',
      'network remove guest --yes',
      { line: 'network replace-keys --yes', ends: /no server was removed/ },
      { line: 'network notify set --webhook http://127.0.0.1:9/hook', ends: /did not accept the test/ },
      'network notify show',
      'network notify remove',
      'partner invite',
      { line: 'partner add nobody --yes', ends: /no such partner/ },
      'partner list',
      { line: 'partner key nobody', ends: /no such partner/ },
      { line: 'partner quota nobody --disk 1GiB', ends: /no such partner/ },
      { line: 'partner take nobody --yes', ends: /no such partner/ },
      { line: 'partner remove nobody --yes', ends: /no such partner/ },
    ],
    protocols: ['invitation'],
  },
]

/** The other commands that take a key, or belong to `inxt network`. The test fails for one that is in neither list. */
export const otherCommands = {
  'Every member and valid key can read this for its own sites and domains.': [
    'sites',
    'history',
    'domain list',
    'domain check',
    'key list',
    'network delegation',
  ],
  'So can all but keys for previews. A zone file needs a right to its site or domain.': [
    'domain dns list',
    'domain dns export',
    'domain dns history',
    'key dns list',
    'domain dns transfers',
    'network members',
    'network history',
  ],
  'Every member can do this for their own devices, and an administrator for those of colleagues.': [
    'network device link',
    'network device list',
    'network device revoke',
  ],
  'Every publisher can add a name, and a key can add those that it is for.': ['name register'],
  'This needs the right to change domains for all sites, or for the new domain.': ['domain add'],
  'These publish, and also need the right to their subject.': [
    'key pin',
    'discovery',
    'domain zone publish',
    'domain zone keep',
  ],
  'These need root on a server.': ['network create', 'network take-over', 'network repair'],
  'These concern only your own machine, or need an invitation.': [
    'service maintenance',
    'network join',
    'network add',
    'network list',
    'network use',
    'network show',
  ],
  'These are for open networks.': [
    'trust',
    'name renew',
    'name transfer',
    'name hand-over',
    'team',
    'wallet',
    'account',
    'earnings',
    'edge register',
    'edge transfer',
    'edge report',
    'faucet',
    'network deploy',
    'powers',
    'treasury',
    'shop',
  ],
} as const

export const commandOf = (command: string | Command): Command =>
  typeof command === 'string' ? { line: command } : command
