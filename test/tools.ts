// The programs that tests need beside Node.js. test/install-tools.ts installs them.

import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

/** Debian's package for each program. */
const packages = {
  '/usr/libexec/podman/catatonit': 'catatonit',
  '/usr/lib/python3/dist-packages/zeroconf': 'python3-zeroconf',
  '/usr/sbin/sshd': 'openssh-server',
  'ansible-playbook': 'ansible-core',
  age: 'age',
  'avahi-browse': 'avahi-utils',
  'avahi-daemon': 'avahi-daemon',
  busybox: 'busybox-static',
  btrfs: 'btrfs-progs',
  bwrap: 'bubblewrap',
  certutil: 'libnss3-tools',
  chromium: 'chromium',
  'clang-format': 'clang-format',
  curl: 'curl',
  delv: 'dnsutils',
  dig: 'dnsutils',
  'dpkg-source': 'dpkg-dev',
  'dnssec-signzone': 'bind9-utils',
  dnsviz: 'dnsviz',
  'g++': 'g++',
  hexdump: 'bsdmainutils',
  ip: 'iproute2',
  iptables: 'iptables',
  jq: 'jq',
  kdig: 'knot-dnsutils',
  knotd: 'knot',
  kresd: 'knot-resolver',
  kubectl: 'kubernetes-client',
  kzonecheck: 'knot-dnssecutils',
  'ldns-verify-zone': 'ldnsutils',
  'mkfs.ext4': 'e2fsprogs',
  named: 'bind9',
  nft: 'nftables',
  nginx: 'nginx',
  nsd: 'nsd',
  openssl: 'openssl',
  pdns_recursor: 'pdns-recursor',
  // Its backend for zone files is a package of its own.
  pdns_server: 'pdns-backend-bind',
  pebble: 'pebble',
  podman: 'podman',
  python3: 'python3',
  // The same program as redis-server, which its name decides.
  'redis-check-rdb': 'redis-tools',
  restic: 'restic',
  rsync: 'rsync',
  // It works with both versions of control groups.
  runc: 'runc',
  slowhttptest: 'slowhttptest',
  sslscan: 'sslscan',
  tclsh: 'tcl',
  testssl: 'testssl.sh',
  unbound: 'unbound',
  'zonemaster-cli': 'zonemaster-cli',
} as const

/** conda-forge's package for each program that Debian lacks. */
export const condaPackages = { ipfs: 'kubo', valkey: 'valkey-server=9' } as const
/** Folder of everything that tests keep from one run to the next. */
export const testCache = join(import.meta.dirname, '..', 'node_modules', '.cache', 'inxt')
export const condaFolder = join(testCache, 'conda')
/** Valkey stays out of the search path, where every edge would prefer it to Debian's Redis. */
export const valkeyFolder = join(testCache, 'valkey')
export const valkeyProgram = join(valkeyFolder, 'bin', 'valkey-server')

export type Tool = keyof typeof packages | keyof typeof condaPackages

/** Debian installs servers in /usr/sbin, which only a login as root has in its PATH. */
export const searchPath = [process.env['PATH'], '/usr/sbin', join(condaFolder, 'bin')].join(delimiter)

export function hasProgram(program: string): boolean {
  if (program === 'valkey') return existsSync(valkeyProgram)
  if (program.startsWith('/')) return existsSync(program)
  return searchPath.split(delimiter).some(folder => existsSync(join(folder, program)))
}

/** Returns the packages that these programs need and that are not installed. Without a list, it looks for all. */
export function missingPackages(tools?: readonly Tool[]): { debian: string[]; conda: string[] } {
  const missingOf = (source: Record<string, string>): string[] => {
    const wanted = Object.entries(source).filter(([tool]) => tools?.includes(tool as Tool) ?? true)
    return [...new Set(wanted.filter(([tool]) => !hasProgram(tool)).map(([, name]) => name))].sort()
  }
  return { debian: missingOf(packages), conda: missingOf(condaPackages) }
}

/** Returns the reason for skipping a suite that needs these programs, or false. */
export function toolsMissing(...tools: readonly Tool[]): false | string {
  const { debian, conda } = missingPackages(tools)
  if (debian.length > 0) return `needs Debian's ${debian.join(', ')}`
  return conda.length > 0 && `needs conda-forge's ${conda.join(', ')}`
}
