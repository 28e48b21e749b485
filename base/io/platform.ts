// What differs between Linux, macOS and Windows for the commands of a publisher, `inxt dev` and the devnet.

const { platform, arch } = process
const isWindows = platform === 'win32'

export const thisPlatform = {
  /** Windows refuses to flush a folder. Its file system journals the rename instead. */
  flushesFolders: !isWindows,
  /** `sync -f` flushes one file system. On macOS, it need not wait for the disk. */
  flushesFileSystems: platform === 'linux',
  /** The sandbox of functions consists of Linux namespaces. */
  hasSandbox: platform === 'linux',
  /** npm is a batch file on Windows, which only a shell starts. */
  needsShellForNpm: isWindows,
  /** Windows kills a process on any signal, and opens a console for each detached process. */
  hasSignals: !isWindows,
  programEnding: isWindows ? '.exe' : '',
  /** Windows on ARM runs the programs for x64, and there are no others. */
  anvilPackage: `@foundry-rs/anvil-${platform}-${arch === 'x64' || isWindows ? 'amd64' : arch}`,
  esbuildPackage: `@esbuild/${platform}-${arch}`,
  workerdPackage: isWindows
    ? '@cloudflare/workerd-windows-64'
    : `@cloudflare/workerd-${platform}-${arch === 'x64' ? '64' : arch}`,
} as const
