// Answers of the local resolver that the add-on sends by itself: to packets from this machine that equal an earlier one
// in everything but the id and the letter case of the name. Programs build the same packet each time that they ask.
//
// JavaScript fills and clears the table (resolver/io/repeated-answers.ts), and only its thread reads it.

#pragma once

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

namespace {

constexpr uint64_t kSecondNs = 1000 * 1000 * 1000;
/** Longer queries have options, and longer answers are rare. */
constexpr size_t kQueryWords = 16;
constexpr size_t kAnswerBytesMax = 512;
constexpr size_t kTtlsMax = 14;
/** An answer can be in two groups of four adjacent entries. With one group, 6 % of 10,000 answers found no room. */
constexpr uint32_t kGroupEntries = 4;
constexpr uint32_t kEntriesPerKey = 2 * kGroupEntries;
constexpr size_t kIdBytes = 2;
constexpr size_t kNameAt = 12;

/** Only JavaScript knows which other machines may use the resolver. */
bool IsLoopback(const sockaddr_in6& name) {
  if (name.sin6_family != AF_INET) return IN6_IS_ADDR_LOOPBACK(&name.sin6_addr);
  return ntohl(reinterpret_cast<const sockaddr_in*>(&name)->sin_addr.s_addr) >> 24 == 127;
}

/** A packet in words of eight octets, without its id and capital letters. The rest of the last word is 0. */
struct Query {
  uint64_t words[kQueryWords];
  size_t bytes;
  size_t count;
  size_t name_bytes;
  uint32_t hash;

  /** Returns false for a packet that is too long for the table. */
  bool Read(const uint8_t* packet, size_t packet_bytes) {
    if (packet_bytes < 12 || packet_bytes > sizeof(words)) return false;
    bytes = packet_bytes;
    count = (bytes + 7) / 8;
    words[count - 1] = 0;
    memcpy(words, packet, bytes);
    memset(words, 0, kIdBytes);
    uint8_t* octets = reinterpret_cast<uint8_t*>(words);
    size_t at = kNameAt;
    // Label lengths are below the codes of letters. A name with a zero inside is only compared more strictly.
    for (; at < bytes && octets[at] != 0; at++) octets[at] |= (static_cast<uint8_t>(octets[at] - 'A') < 26) << 5;
    name_bytes = at - kNameAt;
    uint64_t mixed = bytes;
    for (size_t i = 0; i < count; i++) {
      mixed = (mixed ^ words[i]) * 0x9e3779b97f4a7c15u;
      mixed ^= mixed >> 32;
    }
    hash = static_cast<uint32_t>(mixed);
    return true;
  }
};

struct Aging {
  /** The TTLs of the answer had their values at this time. */
  uint64_t stored_ns;
  /** JavaScript has to answer again from this time on. */
  uint64_t ends_ns;
  uint32_t ttl_count;
  uint16_t ttls_at[kTtlsMax];
};

struct Entry {
  uint32_t generation;
  /** The entry was sent since the last attempt to replace it. */
  bool is_used;
  uint16_t query_bytes;
  uint16_t answer_bytes;
  Aging aging;
  /** The answer begins in the word after the query, so that a usual entry takes three cache lines. */
  uint64_t words[kQueryWords + kAnswerBytesMax / 8];
};

class RepeatedAnswers {
 public:
  /** The JavaScript object owns the table, and so does each socket that uses it. */
  int owners;
  /** JavaScript resets this count of answers when it reads it. */
  uint32_t sent;

  /** `size` must be a power of two. */
  static RepeatedAnswers* Create(uint32_t size) {
    RepeatedAnswers* table = static_cast<RepeatedAnswers*>(calloc(1, sizeof(RepeatedAnswers)));
    if (table == nullptr) return nullptr;
    table->owners = 1;
    table->size_ = size;
    table->generation_ = 1;
    table->hashes_ = static_cast<uint32_t*>(calloc(size, sizeof(uint32_t)));
    table->entries_ = static_cast<Entry*>(calloc(size, sizeof(Entry)));
    if (table->hashes_ != nullptr && table->entries_ != nullptr) return table;
    table->Release();
    return nullptr;
  }

  void Release() {
    if (--owners > 0) return;
    free(hashes_);
    free(entries_);
    free(this);
  }

  void Clear() { generation_++; }

  void Set(const Query& query, const uint8_t* answer, size_t answer_bytes, const Aging& aging) {
    const uint32_t at = Replaceable(query.hash);
    if (at == size_) return;
    Entry& entry = entries_[at];
    hashes_[at] = query.hash;
    entry.generation = generation_;
    entry.query_bytes = static_cast<uint16_t>(query.bytes);
    entry.answer_bytes = static_cast<uint16_t>(answer_bytes);
    entry.aging = aging;
    memcpy(entry.words, query.words, query.count * 8);
    memcpy(entry.words + query.count, answer, answer_bytes);
  }

  /** Writes the answer to `output` and returns its size, or 0 if JavaScript has to answer. */
  size_t Find(const uint8_t* packet, size_t bytes, uint8_t* output, uint64_t now_ns) {
    Query query;
    if (!query.Read(packet, bytes)) return 0;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Candidate(query.hash, i);
      if (hashes_[at] != query.hash) continue;
      Entry& entry = entries_[at];
      if (entry.generation != generation_ || now_ns >= entry.aging.ends_ns) continue;
      if (entry.query_bytes != bytes || memcmp(entry.words, query.words, query.count * 8) != 0) continue;
      entry.is_used = true;
      sent++;
      memcpy(output, entry.words + query.count, entry.answer_bytes);
      memcpy(output, packet, kIdBytes);
      if (entry.answer_bytes >= kNameAt + query.name_bytes)
        memcpy(output + kNameAt, packet + kNameAt, query.name_bytes);
      CountDown(entry.aging, output, now_ns);
      return entry.answer_bytes;
    }
    return 0;
  }

 private:
  /** Returns the entry number `i` of those that can hold an answer. */
  uint32_t Candidate(uint32_t hash, uint32_t i) const {
    const uint32_t group = i < kGroupEntries ? hash : hash >> 16 | hash << 16;
    return (group & (size_ - 1) & ~(kGroupEntries - 1)) + i % kGroupEntries;
  }

  /**
   * Returns an outdated entry in the group that has more of them, or one that was not used lately. If there is none, it
   * returns the size of the table, and all candidates have to be used again to stay.
   */
  uint32_t Replaceable(uint32_t hash) {
    uint32_t outdated[] = {size_, size_}, counts[] = {0, 0}, unused = size_;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Candidate(hash, i), group = i / kGroupEntries;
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
    if (unused != size_) return unused;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) entries_[Candidate(hash, i)].is_used = false;
    return size_;
  }

  static void CountDown(const Aging& aging, uint8_t* answer, uint64_t now_ns) {
    const uint64_t age_s = (now_ns - aging.stored_ns) / kSecondNs;
    if (age_s == 0) return;
    for (uint32_t i = 0; i < aging.ttl_count; i++) {
      uint32_t ttl;
      memcpy(&ttl, answer + aging.ttls_at[i], 4);
      ttl = ntohl(ttl);
      ttl = htonl(ttl > age_s ? ttl - static_cast<uint32_t>(age_s) : 0);
      memcpy(answer + aging.ttls_at[i], &ttl, 4);
    }
  }

  /** The hashes lie apart from the entries, so that one cache line shows which entry may have the answer. */
  uint32_t* hashes_;
  Entry* entries_;
  uint32_t size_;
  /** Entries of earlier generations do not count. */
  uint32_t generation_;
};

}  // namespace
