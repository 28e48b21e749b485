// A filter for system calls (seccomp, linux/seccomp.h) as a classic BPF program: what a sandbox never needs is refused.
//
// Code that exploits the runtime can make any system call of an unprivileged process. Most kernel bugs that allow a
// sandbox escape are in the calls listed here. Threads are allowed; child processes and network sockets are not.

/** System call numbers on x86-64 and ARM64 (asm/unistd.h); 0 if an architecture lacks the call. */
const refused: Readonly<Record<string, readonly [x64: number, arm64: number]>> = {
  acct: [163, 89],
  add_key: [248, 217],
  adjtimex: [159, 171],
  bpf: [321, 280],
  chroot: [161, 51],
  clock_adjtime: [305, 266],
  clock_settime: [227, 112],
  delete_module: [176, 106],
  fanotify_init: [300, 262],
  finit_module: [313, 273],
  fork: [57, 0],
  fsconfig: [431, 431],
  fsmount: [432, 432],
  fsopen: [430, 430],
  fspick: [433, 433],
  init_module: [175, 105],
  io_uring_enter: [426, 426],
  io_uring_register: [427, 427],
  io_uring_setup: [425, 425],
  ioperm: [173, 0],
  iopl: [172, 0],
  kcmp: [312, 272],
  kexec_file_load: [320, 294],
  kexec_load: [246, 104],
  keyctl: [250, 219],
  migrate_pages: [256, 238],
  modify_ldt: [154, 0],
  mount: [165, 40],
  mount_setattr: [442, 442],
  move_mount: [429, 429],
  move_pages: [279, 239],
  name_to_handle_at: [303, 264],
  open_by_handle_at: [304, 265],
  open_tree: [428, 428],
  perf_event_open: [298, 241],
  personality: [135, 92],
  pidfd_getfd: [438, 438],
  pidfd_open: [434, 434],
  pivot_root: [155, 41],
  process_vm_readv: [310, 270],
  process_vm_writev: [311, 271],
  ptrace: [101, 117],
  quotactl: [179, 60],
  reboot: [169, 142],
  request_key: [249, 218],
  setdomainname: [171, 162],
  sethostname: [170, 161],
  setns: [308, 268],
  settimeofday: [164, 170],
  swapoff: [168, 225],
  swapon: [167, 224],
  syslog: [103, 116],
  umount2: [166, 39],
  unshare: [272, 97],
  userfaultfd: [323, 282],
  vfork: [58, 0],
  vmsplice: [278, 75],
}

const processors = {
  x64: { column: 0, audit: 0xc000003e, clone: 56, socket: 41 },
  arm64: { column: 1, audit: 0xc00000b7, clone: 220, socket: 198 },
} as const

const clone3 = 435
const threadFlag = 0x10000
/** `clone` flags that create namespaces (linux/sched.h). */
const namespaceFlags = 0x7e020000
const unixFamily = 1
/** Calls of the x32 interface, which have numbers of their own. */
const x32 = 0x40000000

/** BPF opcodes (linux/filter.h). */
const code = { load: 0x20, equal: 0x15, atLeast: 0x35, hasBits: 0x45, end: 0x06 } as const
/** Offsets in `struct seccomp_data`. */
const place = { call: 0, architecture: 4, firstArgument: 16 } as const
const allow = 0x7fff0000
const failWith = (errno: number): number => 0x50000 | errno
const notPermitted = failWith(1) // EPERM
const notImplemented = failWith(38) // ENOSYS
const noFamily = failWith(97) // EAFNOSUPPORT

type Instruction = readonly [code: number, ifTrue: number, ifFalse: number, value: number]

const load = (from: number): Instruction => [code.load, 0, 0, from]
const end = (result: number): Instruction => [code.end, 0, 0, result]
/** Ends with `result` if the loaded word is `value`. */
const endIf = (value: number, result: number): Instruction[] => [[code.equal, 0, 1, value], end(result)]

/** Returns undefined for an architecture without a list. Redis needs `mayFork` for its snapshots. */
export function systemCallFilter(architecture: string, { mayFork = false } = {}): Uint8Array | undefined {
  if (architecture !== 'x64' && architecture !== 'arm64') return undefined
  const { column, audit, clone, socket } = processors[architecture]
  const numbers = Object.values(refused).map(row => row[column]!)
  return encode([
    load(place.architecture),
    [code.equal, 1, 0, audit],
    end(notPermitted),
    load(place.call),
    [code.atLeast, 0, 1, x32],
    end(notPermitted),
    ...numbers.filter(number => number > 0).flatMap(number => endIf(number, notPermitted)),
    // A filter cannot read the flags of `clone3`, which are in memory. The C library falls back to `clone`.
    ...endIf(clone3, notImplemented),
    [code.equal, 0, 4, clone],
    load(place.firstArgument),
    mayFork ? [code.hasBits, 0, 1, namespaceFlags] : [code.hasBits, 1, 0, threadFlag],
    end(notPermitted),
    end(allow),
    [code.equal, 0, 3, socket],
    load(place.firstArgument),
    [code.equal, 1, 0, unixFamily],
    end(noFamily),
    end(allow),
  ])
}

function encode(program: readonly Instruction[]): Uint8Array {
  const bytes = Buffer.alloc(8 * program.length)
  for (const [i, [operation, ifTrue, ifFalse, value]] of program.entries()) {
    bytes.writeUInt16LE(operation, 8 * i)
    bytes.writeUInt8(ifTrue, 8 * i + 2)
    bytes.writeUInt8(ifFalse, 8 * i + 3)
    bytes.writeUInt32LE(value, 8 * i + 4)
  }
  return bytes
}
