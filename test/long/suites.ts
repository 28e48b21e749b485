// The suites that are too long for CI: what each one runs, covers and needs.

export interface Suite {
  readonly summary: string
  /** The suite's file and its arguments. */
  readonly command: string
  /** A file and its arguments, which runs before any suite starts, because it may build `dist/` again. */
  readonly preparation?: string
  readonly env?: NodeJS.ProcessEnv
  /** Folders and files whose change calls for this suite, beside the test files that it imports. */
  readonly covers: readonly string[]
  /** Packages beside those of the system tests. */
  readonly debian?: readonly string[]
  readonly conda?: readonly string[]
  /** Measured on two cores that other tests shared. Absent until somebody has measured it. */
  readonly usualS?: number
  /** The suite needs arguments, so it runs only when it is named. */
  readonly needsArguments?: true
}

const hosting = ['features/containers', 'services/io/hosting-places.ts']
const functions = ['features/functions', 'services/function-files', 'services/secrets', 'services/smoke-test']
/** The parts of an edge that run even if its sites have only files. */
const everyEdge = [
  'daemon',
  ...'access backups certificates chain content health monitoring names publish reachability reputation selection'
    .split(' ')
    .map(name => `services/${name}`),
]
const upgrade = [
  'cli/commands/upgrade',
  'features/containers/server.ts',
  'features/containers/commands/server',
]
const archive = ['deploy', 'native', ...upgrade, 'cli/inxt.mjs']
const installation = [...archive, 'docs/installation.md']
const wordpress = [
  'wordpress',
  'wordpress-theme-twentytwentythree',
  'mariadb-server-core',
  'php-mysql',
  'php-gd',
]
const django = ['gunicorn', 'python3-django']

function platform(check: string): Pick<Suite, 'command' | 'preparation'> {
  return { command: `test/platforms/${check}.check.ts`, preparation: `test/platforms/prepare.ts ${check}` }
}

/** Files of `test/e2e/` that each run a whole network for minutes. CI has no time for them. */
const networkTests = {
  faults: ['soak', 'sick-edge', 'neighbours', 'chaos', 'overlay'],
  answers: ['failing-sites'],
  deployments: ['hosting', 'operating', 'container', 'home-edge', 'home-router', 'white-paper'],
}

const e2eFile = (name: string): string => `test/e2e/${name}.test.ts`

export function isInLongSuite(file: string): boolean {
  return Object.values(networkTests).flat().map(e2eFile).includes(file)
}

/** With CI, test/run.ts fails for a skipped test. */
function e2eTests(names: readonly string[]): Pick<Suite, 'command' | 'env'> {
  return { command: `test/run.ts ${names.map(e2eFile).join(' ')}`, env: { CI: 'true' } }
}

/** Suites start in this order. The long ones come first, so that none runs alone at the end. */
export const suites: Readonly<Record<string, Suite>> = {
  'installation-kernel': {
    summary: 'a server with AppArmor and cgroup v2 in QEMU, through an upgrade and a reboot',
    command: 'test/installation/kernel.check.ts',
    preparation: 'test/installation/prepare.ts',
    covers: [...installation, 'cli/commands/edge', 'services/io/bubblewrap.ts'],
    debian: ['mmdebstrap', 'qemu-system-x86', 'openssh-client'],
  },
  'installation-server': {
    summary: 'docs/installation.md word for word on an empty Debian 13: packages, firewalls and upgrades',
    command: 'test/installation/server.check.ts',
    preparation: 'test/installation/prepare.ts --old-format',
    usualS: 414,
    covers: [...installation, 'cli/commands/edge'],
    debian: ['mmdebstrap', 'systemd-container'],
  },
  'installation-ansible': {
    summary: 'the Ansible role creates, joins and upgrades a private network under systemd, and an open one',
    command: 'test/installation/ansible.check.ts',
    preparation: 'test/installation/prepare.ts --earlier',
    usualS: 1718,
    covers: [...archive, 'cli/commands/edge'],
    debian: ['systemd-container'],
  },
  'installation-build': {
    summary:
      'a release, the npm package and installations from git, of the last commit on an empty Debian 13',
    command: 'test/installation/build.check.ts',
    usualS: 2124,
    covers: [...installation, 'package.json'],
    debian: ['mmdebstrap'],
  },
  chaos: {
    summary: 'edges of an open network die, freeze, lie and lose blocks, while visitors check every byte',
    command: 'test/chaos/main.ts',
    usualS: 406,
    covers: ['base', 'content', ...everyEdge, 'edge', 'overlay'],
  },
  'chaos-operators': {
    summary: 'two of seven operators of an open network are careless',
    command: 'test/chaos/main.ts --operators',
    covers: [...everyEdge, 'overlay', 'registry-contract', 'resolver'],
    usualS: 751,
  },
  year: {
    summary: 'an open network lasts a year without its founder, while all its edges are replaced twice',
    command: 'test/year/main.ts',
    usualS: 1237,
    covers: ['cli/commands/edge', 'client/delegation', 'registry-contract', 'resolver', ...everyEdge],
  },
  soak: {
    summary: 'a team works on a private network under faults, and loses nothing that was confirmed',
    command: 'test/soak/main.ts',
    usualS: 1143,
    covers: [
      'base',
      'cli',
      'client',
      'config',
      'content',
      'daemon',
      'features',
      'registry-contract',
      'services',
    ],
  },
  upgrade: {
    summary: 'earlier networks are upgraded under visitors, fail to upgrade, and go back',
    command: 'test/upgrade/main.ts',
    usualS: 1079,
    covers: [
      'base',
      'cli',
      'client',
      'config',
      'daemon',
      'features',
      'migrations',
      'overlay',
      'registry-contract',
      'services',
    ],
  },
  'platforms-applications': {
    summary: 'WordPress and Gitea on one and three servers with systemd, through upgrades and reboots',
    ...platform('applications'),
    usualS: 778,
    covers: hosting,
    debian: [
      ...wordpress,
      'systemd-container',
      'libapache2-mod-php',
      'mariadb-client-core',
      'postgresql',
      'git',
    ],
  },
  'frameworks-1': {
    summary: 'the first half of the sample projects, built, published unchanged and used in Chromium',
    command: 'test/frameworks/main.ts --shard 1/2',
    usualS: 318,
    covers: ['client', ...functions],
  },
  'frameworks-2': {
    summary: 'the second half of the sample projects',
    command: 'test/frameworks/main.ts --shard 2/2',
    usualS: 661,
    covers: ['client', ...functions],
  },
  features: {
    summary: 'without each optional feature, the program builds, and publishes and serves a site',
    command: 'test/without-features.ts',
    covers: ['features'],
  },
  rights: {
    summary: 'every route and command with every role and key',
    command: 'test/run.ts test/e2e/rights.test.ts',
    // With CI, test/run.ts fails for a skipped test.
    env: { INXT_RIGHTS: 'all', CI: 'true' },
    usualS: 356,
    covers: ['base/api', 'cli', 'daemon', 'features', 'registry-contract', 'services', 'test/rights'],
  },
  faults: {
    summary: 'short runs of soak and chaos, a sick edge, and gossip with packet loss',
    ...e2eTests(networkTests.faults),
    covers: ['base', 'content', ...everyEdge, 'edge', 'overlay', 'registry-contract'],
  },
  answers: {
    summary: 'origins cut, hang, loop, lose their start page, limit visitors or restart: states and messages',
    ...e2eTests(networkTests.answers),
    covers: [
      'services/monitoring',
      'services/notifications',
      'daemon/health',
      'services/usage',
      'edge/io',
      'services/health',
      'base/health-checks',
    ],
  },
  deployments: {
    summary: "the container image, applications, edges at home, and the operators' guides",
    ...e2eTests(networkTests.deployments),
    covers: [
      ...archive,
      ...hosting,
      'cli',
      ...everyEdge,
      'docs/operating',
      'docs/open-networks',
      'docs/white-paper.md',
    ],
  },
  verdicts: {
    summary: 'one of three edges has a broken front, a closed port, no gossip or origin, or an unpaid site',
    command: 'test/verdicts.ts',
    usualS: 1161,
    covers: [...everyEdge, 'overlay', 'resolver'],
  },
  mission: {
    summary:
      'seven edges and a devnet use the P-Grid, coordinates, reputation and gossip, each also switched off',
    command: 'test/mission.ts',
    usualS: 1150,
    covers: ['cli/devnet', 'content', 'overlay', 'registry-contract'],
  },
  dashboard: {
    summary: 'owners, operators and colleagues use the dashboard in Chromium, on one server and on three',
    command: 'test/dashboard/main.ts',
    usualS: 601,
    covers: ['dashboard', 'client', 'daemon/http'],
  },
  capacity: {
    summary: '30 active sites on one server with 4 GB of memory, and with 1 GB',
    command: 'test/capacity/main.ts',
    usualS: 652,
    covers: [...functions, 'features/stores', 'services/key-value'],
  },
  volumes: {
    summary: 'PostgreSQL on three servers loses no row in restarts, a partition and updates',
    command: 'test/volumes/main.ts',
    usualS: 636,
    covers: hosting,
    debian: ['postgresql'],
  },
  applications: {
    summary: 'WordPress, Django, WebSockets, gRPC, a video and HTTP/3 behind three edges',
    command: 'test/applications/main.ts',
    usualS: 327,
    covers: ['edge', 'daemon/http'],
    debian: [...wordpress, ...django, 'php-fpm', 'python3-grpcio', 'python3-websockets', 'ffmpeg'],
    conda: ['caddy'],
  },
  'platforms-kubernetes': {
    summary: 'applications in a cluster of one node',
    ...platform('kubernetes'),
    usualS: 592,
    covers: [...hosting, 'deploy/kubernetes'],
    debian: ['containerd', 'containernetworking-plugins', 'docker-registry', 'skopeo'],
  },
  'platforms-kubernetes-edges': {
    summary: 'a private network in a cluster of three nodes, whose rolling update fails no request',
    ...platform('kubernetes-edges'),
    usualS: 578,
    covers: ['deploy', 'daemon/admin', 'daemon/leave-dns.ts'],
    debian: ['containerd', 'containernetworking-plugins', 'mmdebstrap'],
  },
  'platforms-compose': {
    summary: 'Docker Compose: a network is created, upgraded and joined, and a resolver serves a household',
    ...platform('compose'),
    usualS: 423,
    covers: [
      ...archive,
      'daemon/admin',
      'services/io/bubblewrap.ts',
      'docs/operating/containers.md',
      'docs/resolver/installation.md',
    ],
    debian: ['mmdebstrap'],
  },
  'platforms-hosting': {
    summary: 'an application with a volume under systemd, through an upgrade, a reboot and a restore',
    ...platform('hosting'),
    usualS: 356,
    covers: [...archive, ...hosting],
    debian: ['systemd-container'],
  },
  'platforms-restart': {
    summary: 'restarts, crashes and an upgrade under systemd refuse no request',
    ...platform('restart'),
    usualS: 264,
    covers: [...archive, ...everyEdge],
    debian: ['systemd-container'],
  },
  'platforms-household': {
    summary: 'the resolver of a household on an empty Debian 13: set-up, repair, reboot, upgrade and removal',
    command: 'test/platforms/household.check.ts',
    preparation: 'test/installation/prepare.ts',
    usualS: 703,
    covers: [...archive, 'cli/commands/resolver', 'local-resolver/page', 'docs/resolver/installation.md'],
    debian: ['mmdebstrap', 'systemd-container', 'dnsmasq-base'],
  },
  'platforms-upgrade': {
    summary: 'an upgrade goes back from releases that break HTTPS or origins, and names a dead origin',
    ...platform('upgrade'),
    covers: [...archive, 'client/smoke-test'],
    debian: ['systemd-container'],
  },
  linters: {
    summary: 'lintian, ansible-lint and promtool check the Debian package, the role and the alert rules',
    command: 'test/linters.ts',
    preparation: 'test/installation/prepare.ts',
    covers: ['deploy', 'base/api/edge.ts', 'daemon/admin/prometheus-metrics.ts'],
    debian: ['lintian', 'ansible-lint', 'prometheus'],
  },
  'platforms-hardhat': {
    summary: 'a network on Hardhat 3, as an OP chain and with other gas prices; a Safe owns the name',
    ...platform('hardhat'),
    usualS: 386,
    covers: ['registry-contract'],
  },
  'platforms-systemd': {
    summary: 'the shipped units and a restore, in empty containers',
    ...platform('systemd'),
    usualS: 172,
    covers: [
      ...archive,
      'services/backups',
      'features/containers/backups.ts',
      'cli/commands/resolver',
      'docs/resolver/installation.md',
    ],
    debian: ['systemd-container', 'dnsmasq-base'],
  },
  'platforms-arm64': {
    summary: 'the archive for arm64 with its add-ons, under qemu',
    ...platform('arm64'),
    usualS: 81,
    covers: archive,
    debian: ['qemu-user', 'g++-aarch64-linux-gnu'],
  },
  'company-move': {
    summary:
      '20 zones move in, their administrator leaves, and a colleague takes over, while Unbound validates all answers',
    command: 'test/company-move/main.ts',
    usualS: 603,
    covers: [
      'cli/commands/domains',
      'client/domains',
      'resolver',
      'services/domains',
      'docs/domains.md',
      'docs/domains',
    ],
  },
  partners: {
    summary: 'two teams lose their only servers in turn, stay online, and recover from each other',
    command: 'test/partners/main.ts',
    usualS: 596,
    covers: [
      'features/partners',
      'services/partners',
      'daemon/partners',
      'client/partners',
      'resolver',
      'docs/features/partners.md',
      'services/backups',
      'features/containers/backups.ts',
    ],
    debian: ['spfquery', 'tcpdump'],
  },
  recovery: {
    summary: 'one command restores the service from the backup at a partner',
    command: 'test/partners/recovery.ts',
    usualS: 120,
    covers: [
      'features/partners',
      'services/partners',
      'services/backups',
      'features/containers/backups.ts',
      'services/recovery',
      'cli/commands/backups',
      'docs/features/partners-recovery.md',
    ],
  },
  'domain-moves': {
    summary: 'Zonemaster before a delegation, and 60 proxied hosts',
    command: 'test/domain-moves.ts',
    usualS: 174,
    covers: ['client/domains', 'resolver', 'services/domains'],
  },
  'domain-tools': {
    summary: 'lego, certbot, ddclient, Terraform, Knot and BIND change and copy a zone',
    command: 'test/domain-tools.ts',
    usualS: 310,
    covers: ['client/domains', 'resolver', 'services/domains', 'docs/domains'],
    debian: ['lego', 'ddclient', 'certbot', 'python3-certbot-dns-rfc2136'],
    conda: ['terraform', 'terraform-provider-dns'],
  },
  'file-stores': {
    summary: 'rclone and vdirsyncer get the same through an edge as through nginx',
    command: 'test/file-stores.ts',
    usualS: 41,
    covers: ['edge'],
    debian: ['rclone', 'vdirsyncer', 'xandikos'],
    conda: ['minio-server'],
  },
  'small-origin': {
    summary: 'crowds, a scraper, a hang and a restart before two workers of gunicorn',
    command: 'test/small-origin/main.ts',
    usualS: 200,
    covers: ['edge'],
    debian: django,
  },
  entrances: {
    summary: 'hosts, folders and outgoing mail of an application',
    command: 'test/entrances/main.ts',
    usualS: 98,
    covers: [
      ...hosting,
      'docs/features/container-hosts.md',
      'docs/features/containers.md',
      'docs/features/compose.md',
    ],
  },
  recipes: {
    summary: 'docs/publishing/recipes.md word for word, on two edges',
    command: 'test/recipes.ts',
    usualS: 163,
    covers: ['cli', 'edge', 'docs/publishing/recipes.md'],
  },
  crowdsec: {
    summary: "docs/publishing/crowdsec.md word for word, with Debian's CrowdSec",
    command: 'test/crowdsec.ts',
    usualS: 90,
    covers: ['cli/commands/rules', 'client/rules', 'client/request-log', 'docs/publishing/crowdsec.md'],
    debian: ['jq'],
  },
  'sign-in': {
    summary: 'a tunnel as an origin, with middleware, an error page and single sign-on',
    command: 'test/sign-in.ts',
    usualS: 64,
    covers: ['edge', ...functions],
    conda: ['oauth2-proxy'],
  },
  'behind-proxy': {
    summary: "the team's tutorial through Squid, with a capture of all links",
    command: 'test/behind-proxy.ts',
    usualS: 372,
    covers: ['base/io', 'client', 'docs/operating/tutorial.md'],
    debian: ['squid', 'tcpdump'],
  },
  'operating-guides-emergencies': {
    summary: 'the output that the guides show for a team, a stolen server, a failover and a disaster',
    command: 'test/operating-guides/emergencies.ts',
    usualS: 353,
    covers: ['cli', 'client/team', 'client/theft', 'docs/operating', 'docs/publishing/projects.md'],
    debian: ['nginx'],
  },
  'operating-guides-routine': {
    summary:
      'the output that the guides show for troubleshooting, imports, health checks, HAProxy and a split',
    command: 'test/operating-guides/routine.ts',
    usualS: 264,
    covers: [
      'cli',
      'docs/domains/imports.md',
      'docs/operating',
      'docs/publishing/rules.md',
      'docs/troubleshooting.md',
    ],
    debian: ['haproxy'],
    conda: ['oauth2-proxy'],
  },
  'operating-guides-upgrade': {
    summary: 'the output that docs/upgrade.md shows for an upgrade under systemd, and for going back',
    command: 'test/operating-guides/upgrade.ts',
    preparation: 'test/installation/prepare.ts --earlier',
    usualS: 226,
    covers: [...upgrade, 'docs/upgrade.md'],
    debian: ['systemd-container'],
  },
  'web-servers': {
    summary:
      'docs/operating/web-servers.md word for word: edges behind nginx and Caddy, and in front of nginx',
    command: 'test/web-servers.ts',
    covers: ['cli/web-server', 'daemon/http', 'docs/operating/web-servers.md'],
    debian: ['libnginx-mod-stream', 'python3-certbot-nginx'],
    conda: ['caddy'],
  },
  'redis-libraries': {
    summary: '21 usual uses of Redis with their real libraries',
    command: 'test/redis-libraries/run.ts',
    usualS: 43,
    covers: ['features/stores', 'services/key-value'],
    debian: ['python3-redis', 'python3-django-redis', 'python3-rq', 'python3-kombu'],
  },
  miniflare: {
    summary: "random calls to KV and the Cache API, compared with Cloudflare's simulator",
    command: 'test/bindings/main.ts',
    usualS: 92,
    covers: [...functions, 'features/stores', 'services/key-value'],
  },
  fuzz: {
    summary: 'one minute of random inputs for the parsers of DNS',
    command: 'test/fuzz/main.ts',
    usualS: 63,
    covers: ['resolver', 'local-resolver'],
  },
  repositories: {
    summary: 'checkouts of static sites are published without an option, and have no broken asset or sitemap',
    command: 'test/frameworks/repositories.ts',
    covers: [],
    needsArguments: true,
  },
  templates: {
    summary: 'the templates in a checkout of cloudflare/templates pass their own browser tests',
    command: 'test/frameworks/templates.ts',
    covers: [],
    needsArguments: true,
  },
}
