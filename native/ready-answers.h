// Answers that the add-on sends by itself: those that zones.h finds, and to packets that equal an earlier one in
// everything but the id.
//
// JavaScript decides what is in the table (resolver/io/ready-answers.ts) and allows its use for a moment at a time
// (`kPermissionNs`). Threads read it without a lock: an entry has a version, which is odd while the entry changes, and
// a reader that saw two versions has found nothing.

#pragma once

#include <stdlib.h>
#include <uv.h>

#include <atomic>

#include "cookie.h"
#include "rate-limit.h"
#include "zones.h"

namespace {

constexpr uint64_t kMs = 1000 * 1000;
/** How long an outdated answer may be sent after a change. */
constexpr uint64_t kPermissionNs = kMs;
/** The same for a thread that has asked for permission while JavaScript is busy, such as with its garbage. */
constexpr uint64_t kGraceNs = 250 * kMs;
/** Longer queries have options, and longer answers are rare. */
constexpr size_t kQueryWords = 16;
constexpr size_t kAnswerWords = 64;
constexpr size_t kTtlsMax = 14;
constexpr unsigned kGroups = 2048;
/** An answer can be in two groups of four adjacent entries. With one group, 6 % of 10,000 answers had no place. */
constexpr uint32_t kGroupEntries = 4;
constexpr uint32_t kEntriesPerKey = 2 * kGroupEntries;
constexpr size_t kIdBytes = 2;
/** As `amplificationMax` in resolver/authoritative/response-rate-limit.ts. */
constexpr double kAmplificationMax = 1.5;

/** A packet in words of eight octets, without its id. The rest of the last word is 0. */
struct Query {
  uint64_t words[kQueryWords];
  size_t count;
  uint32_t hash;

  /** Returns false for a packet that is too long for the table. */
  bool Read(const uint8_t* packet, size_t bytes) {
    if (bytes < 12 || bytes > sizeof(words)) return false;
    count = (bytes + 7) / 8;
    words[count - 1] = 0;
    memcpy(words, packet, bytes);
    memset(words, 0, kIdBytes);
    uint64_t mixed = bytes;
    for (size_t i = 0; i < count; i++) {
      mixed = (mixed ^ words[i]) * 0x9e3779b97f4a7c15u;
      mixed ^= mixed >> 32;
    }
    hash = static_cast<uint32_t>(mixed);
    return true;
  }
};

struct Details {
  uint32_t group;
  uint32_t limit_key;
  /** When its TTLs had their values, and when JavaScript has to answer again. */
  uint64_t stored_ns;
  uint64_t ends_ns;
  uint32_t ttls;
  uint16_t ttls_at[kTtlsMax];
  /** The only client with this answer; 0 bytes for all. */
  uint8_t client_bytes;
  /** The query has a cookie that JavaScript has verified for the client, so there is no limit. */
  bool is_verified;
  uint8_t client[16];
};

/** What a reader needs of a usual answer is in three lines of the CPU cache. */
struct alignas(64) Entry {
  std::atomic<uint32_t> version;
  std::atomic<uint32_t> generation;
  /** Since the last attempt to replace it. */
  std::atomic<uint32_t> is_used;
  uint16_t query_bytes;
  uint16_t answer_bytes;
  uint64_t details[(sizeof(Details) + 7) / 8];
  /** The query, and in the next word the answer. */
  uint64_t words[kQueryWords + kAnswerWords];
};

void CopyFrom(const uint64_t* from, void* to, size_t bytes) {
  uint8_t* at = static_cast<uint8_t*>(to);
  for (size_t left = bytes; left > 0; from++) {
    const uint64_t word = __atomic_load_n(from, __ATOMIC_RELAXED);
    const size_t part = left < 8 ? left : 8;
    if (part == 8) memcpy(at, &word, 8);  // one instruction
    else memcpy(at, &word, part);
    at += part;
    left -= part;
  }
}

void CopyTo(uint64_t* to, const void* from, size_t bytes) {
  const uint8_t* at = static_cast<const uint8_t*>(from);
  for (size_t left = bytes; left > 0; to++) {
    uint64_t word = 0;
    const size_t part = left < 8 ? left : 8;
    memcpy(&word, at, part);
    __atomic_store_n(to, word, __ATOMIC_RELAXED);
    at += part;
    left -= part;
  }
}

class ReadyAnswers {
 public:
  /** The JavaScript object, and each socket that uses the table. */
  std::atomic<int> owners;
  RateLimit limit;
  /** See `Control`. JavaScript writes it when it allows the use of the table. */
  const double* control = nullptr;
  bool is_loopback_only = false;

  static ReadyAnswers* Create(uint32_t places) {
    ReadyAnswers* table = static_cast<ReadyAnswers*>(calloc(1, sizeof(ReadyAnswers)));
    if (table == nullptr) return nullptr;
    table->owners = 1;
    uv_rwlock_init(&table->lock_);
    table->hashes_ = static_cast<std::atomic<uint32_t>*>(calloc(places, sizeof(uint32_t)));
    table->memory_ = calloc(places + 1, sizeof(Entry));
    if (table->hashes_ == nullptr || table->memory_ == nullptr) {
      table->Release();
      return nullptr;
    }
    const uintptr_t start = reinterpret_cast<uintptr_t>(table->memory_);
    table->entries_ = reinterpret_cast<Entry*>((start + alignof(Entry) - 1) / alignof(Entry) * alignof(Entry));
    table->places_ = places;
    table->generation_ = 1;
    return table;
  }

  void Release() {
    if (--owners > 0) return;
    if (zones_ != nullptr) zones_->Free();
    uv_rwlock_destroy(&lock_);
    free(hashes_);
    free(memory_);
    free(this);
  }

  /** To be called after JavaScript has looked for changes. */
  void Permit() {
    const uint64_t now_ns = uv_hrtime();
    permitted_ns_.store(now_ns, std::memory_order_relaxed);
    now_ms_.store(control[kNowMs], std::memory_order_relaxed);
    ends_ns_.store(control[kIsOn] != 0 ? now_ns + kPermissionNs : 0, std::memory_order_release);
  }

  bool IsPermitted(uint64_t now_ns, uint64_t grace_ns) const {
    const uint64_t ends_ns = ends_ns_.load(std::memory_order_acquire);
    return ends_ns != 0 && now_ns < ends_ns + grace_ns;
  }

  void Clear() { generation_++; }

  /** Frees the old ones. When it returns, nothing reads their memory any more. */
  void Use(ZoneList* zones) {
    ZoneList* old = zones_;
    BeginChange();
    zones_ = zones;
    has_zones_ = zones != nullptr;
    EndChange();
    if (old != nullptr) old->Free();
  }

  void UseSecret(const uint8_t* secret, uint32_t day) {
    BeginChange();
    cookies_.Use(secret, day);
    EndChange();
  }

  /** Each thread calls them around a batch of `Find`. Returns false during a change: JavaScript then has to answer. */
  bool BeginReading() {
    if (is_changing_.load(std::memory_order_relaxed)) return false;
    uv_rwlock_rdlock(&lock_);
    return true;
  }
  void EndReading() { uv_rwlock_rdunlock(&lock_); }

  /** Whether it is worth asking for permission. JavaScript gives it anyway after its next answer. */
  bool Knows(const uint8_t* packet, size_t bytes) const {
    if (ends_ns_.load(std::memory_order_relaxed) == 0) return false;
    if (has_zones_.load(std::memory_order_relaxed)) return true;
    Query query;
    if (!query.Read(packet, bytes)) return false;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Place(query.hash, i);
      if (hashes_[at].load(std::memory_order_relaxed) == query.hash && entries_[at].generation == generation_)
        return true;
    }
    return false;
  }

  /** Only the thread of JavaScript changes entries. */
  void Set(const Query& query, size_t query_bytes, const uint8_t* answer, size_t answer_bytes, const Details& details) {
    const uint32_t at = Replaceable(query.hash);
    if (at == places_) return;
    Entry* entry = &entries_[at];
    const uint32_t version = entry->version.load(std::memory_order_relaxed);
    entry->version.store(version + 1, std::memory_order_relaxed);
    std::atomic_thread_fence(std::memory_order_release);
    hashes_[at].store(query.hash, std::memory_order_relaxed);
    entry->generation.store(generation_, std::memory_order_relaxed);
    __atomic_store_n(&entry->query_bytes, static_cast<uint16_t>(query_bytes), __ATOMIC_RELAXED);
    __atomic_store_n(&entry->answer_bytes, static_cast<uint16_t>(answer_bytes), __ATOMIC_RELAXED);
    CopyTo(entry->details, &details, sizeof(Details));
    CopyTo(entry->words, query.words, query.count * 8);
    CopyTo(entry->words + query.count, answer, answer_bytes);
    entry->version.store(version + 2, std::memory_order_release);
  }

  /** With permission. Writes the answer to `output` and returns its size; 0 if JavaScript has to answer. */
  size_t Find(const uint8_t* packet, size_t bytes, const Client& client, uint8_t* output, uint64_t now_ns) {
    if (is_loopback_only && !IsLoopback(client)) return 0;
    Question question;
    if (zones_ == nullptr || !question.Read(packet, bytes)) return FindRepeated(packet, bytes, client, output, now_ns);
    const ZoneAnswer answer = zones_->Answer(question, packet, output);
    bool is_verified = false;
    if (answer.bytes == 0 || !PutOpt(question, client, output, answer.bytes, &is_verified))
      return FindRepeated(packet, bytes, client, output, now_ns);
    const size_t answer_bytes = answer.bytes + question.OptBytes();
    if (!MaySend(client, answer.limit_key, is_verified, answer_bytes, bytes, now_ns)) return 0;
    sent_[answer.group].fetch_add(1, std::memory_order_relaxed);
    return answer_bytes;
  }

  /** Writes how many answers of each group were sent since the last call. */
  void TakeSent(uint32_t* into) {
    for (unsigned group = 0; group < kGroups; group++)
      into[group] = sent_[group].load(std::memory_order_relaxed) == 0 ? 0 : sent_[group].exchange(0);
  }

 private:
  /** On the thread of JavaScript. Many busy threads together would never leave the lock free, so they stop reading. */
  void BeginChange() {
    is_changing_ = true;
    uv_rwlock_wrlock(&lock_);
  }
  void EndChange() {
    uv_rwlock_wrunlock(&lock_);
    is_changing_ = false;
  }

  /** Appends the OPT of an answer. Returns false if JavaScript has to check the cookie. */
  bool PutOpt(const Question& question, const Client& client, uint8_t* output, size_t at, bool* is_verified) const {
    if (!question.has_opt) return true;
    output[11] = 1;
    const uint32_t udp_bytes_max = static_cast<uint32_t>(control[kUdpBytesMax]);
    const uint8_t opt[] = {0, 0, 41, static_cast<uint8_t>(udp_bytes_max >> 8), static_cast<uint8_t>(udp_bytes_max),
                           0, 0, static_cast<uint8_t>(question.wants_signatures ? 0x80 : 0), 0, 0, 0,
                           0, kCookieOption, 0, kCookieBytes};
    if (question.cookie_bytes == 0) {
      memcpy(output + at, opt, kOptBytes);
      return true;
    }
    memcpy(output + at, opt, sizeof(opt));
    output[at + kOptBytes - 1] = kOptionHeadBytes + kCookieBytes;
    return cookies_.Answer(question.cookie, question.cookie_bytes, client, static_cast<uint32_t>(control[kNowS]),
                          output + at + sizeof(opt), is_verified);
  }

  bool MaySend(const Client& client, uint32_t limit_key, bool is_verified, size_t answer_bytes, size_t bytes,
               uint64_t now_ns) {
    if (is_verified) return true;
    const double now_ms = now_ms_.load(std::memory_order_relaxed) + Since(permitted_ns_, now_ns) / 1e6;
    return limit.Take(client, limit_key, answer_bytes <= kAmplificationMax * bytes, control, now_ms);
  }

  size_t FindRepeated(const uint8_t* packet, size_t bytes, const Client& client, uint8_t* output, uint64_t now_ns) {
    Query query;
    if (!query.Read(packet, bytes)) return 0;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Place(query.hash, i);
      if (hashes_[at].load(std::memory_order_relaxed) != query.hash) continue;
      Entry* entry = &entries_[at];
      Details details;
      const size_t answer_bytes = Read(*entry, query, bytes, &details, output);
      if (answer_bytes == 0 || now_ns >= details.ends_ns) continue;
      if (details.client_bytes != 0 && !IsSame(details, client)) continue;
      if (!MaySend(client, details.limit_key, details.is_verified, answer_bytes, bytes, now_ns)) return 0;
      sent_[details.group].fetch_add(1, std::memory_order_relaxed);
      if (!entry->is_used.load(std::memory_order_relaxed)) entry->is_used.store(1, std::memory_order_relaxed);
      memcpy(output, packet, kIdBytes);
      CountDown(details, output, now_ns);
      return answer_bytes;
    }
    return 0;
  }

  static bool IsSame(const Details& details, const Client& client) {
    return client.count == details.client_bytes && memcmp(client.octets, details.client, client.count) == 0;
  }

  static uint64_t Since(const std::atomic<uint64_t>& start_ns, uint64_t now_ns) {
    const uint64_t start = start_ns.load(std::memory_order_relaxed);
    return now_ns > start ? now_ns - start : 0;
  }

  /** The entry number `i` of those that can hold the answer. */
  uint32_t Place(uint32_t hash, uint32_t i) const {
    const uint32_t group = i < kGroupEntries ? hash : hash >> 16 | hash << 16;
    return (group & (places_ - 1) & ~(kGroupEntries - 1)) + i % kGroupEntries;
  }

  /**
   * An entry that is outdated, in the group that has more of them, or one that was not used lately. If there is none,
   * all have to be used again to stay.
   */
  uint32_t Replaceable(uint32_t hash) {
    uint32_t outdated[] = {places_, places_}, counts[] = {0, 0}, unused = places_;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Place(hash, i), group = i / kGroupEntries;
      if (entries_[at].generation != generation_) {
        outdated[group] = at;
        counts[group]++;
      } else if (hashes_[at] == hash) {
        return at;
      } else if (!entries_[at].is_used) {
        unused = at;
      }
    }
    if (counts[0] + counts[1] > 0) return outdated[counts[1] > counts[0]];
    if (unused != places_) return unused;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) entries_[Place(hash, i)].is_used = 0;
    return places_;
  }

  /** Returns 0 for another query, and for an entry that changed meanwhile. */
  size_t Read(const Entry& entry, const Query& query, size_t bytes, Details* details, uint8_t* output) const {
    const uint32_t version = entry.version.load(std::memory_order_acquire);
    if (version % 2 != 0 || entry.generation.load(std::memory_order_relaxed) != generation_) return 0;
    if (__atomic_load_n(&entry.query_bytes, __ATOMIC_RELAXED) != bytes) return 0;
    for (size_t i = 0; i < query.count; i++)
      if (__atomic_load_n(&entry.words[i], __ATOMIC_RELAXED) != query.words[i]) return 0;
    const size_t answer_bytes = __atomic_load_n(&entry.answer_bytes, __ATOMIC_RELAXED);
    CopyFrom(entry.details, details, sizeof(Details));
    CopyFrom(entry.words + query.count, output, answer_bytes);
    std::atomic_thread_fence(std::memory_order_acquire);
    return entry.version.load(std::memory_order_relaxed) == version ? answer_bytes : 0;
  }

  static void CountDown(const Details& details, uint8_t* answer, uint64_t now_ns) {
    const uint64_t age_s = now_ns > details.stored_ns ? (now_ns - details.stored_ns) / (1000 * kMs) : 0;
    if (age_s == 0) return;
    for (uint32_t i = 0; i < details.ttls; i++) {
      uint32_t ttl;
      memcpy(&ttl, answer + details.ttls_at[i], 4);
      ttl = ntohl(ttl);
      ttl = htonl(ttl > age_s ? ttl - static_cast<uint32_t>(age_s) : 0);
      memcpy(answer + details.ttls_at[i], &ttl, 4);
    }
  }

  /** Apart from the entries, so that one look finds out which of them may have the answer. */
  std::atomic<uint32_t>* hashes_;
  void* memory_;
  Entry* entries_;
  uint32_t places_;
  /** Entries of earlier generations do not count. */
  std::atomic<uint32_t> generation_;
  std::atomic<uint64_t> permitted_ns_;
  std::atomic<uint64_t> ends_ns_;
  std::atomic<double> now_ms_;
  std::atomic<uint32_t> sent_[kGroups];
  std::atomic<bool> has_zones_;
  /** Threads read these two between `BeginReading` and `EndReading`. The first is null without zones. */
  ZoneList* zones_;
  Cookies cookies_;
  uv_rwlock_t lock_;
  std::atomic<bool> is_changing_;
};

}  // namespace
