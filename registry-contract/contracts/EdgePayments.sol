// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Multicall} from "@openzeppelin/contracts/utils/Multicall.sol";
import {EdgeRegistry} from "./EdgeRegistry.sol";
import {NameRecords} from "./NameRecords.sol";
import {PaymentAccounts} from "./PaymentAccounts.sol";

/// @title Pays edges on the terms that the owners of sites have set.
/// @author The INXT authors
/// @notice Replaceable: this contract holds no INXT, only the power COLLECTOR. An owner names the edges that may bill
/// the account, with a cap for each edge and period. An edge bills its own count, and no bill can exceed the caps. Part
/// of every payment is burned, so owners who pay their own edges lose money.
/// @dev The contract enforces the caps. It only records prices and names, because it cannot see what an edge served.
/// Edges are named by the numbers of their entries in the EdgeRegistry, which are never used twice.
contract EdgePayments is Multicall {
    /// @notice The entry `128 * group + i` has this cap if bit `i` of `members` is set.
    struct Limit {
        /// @notice In INXT wei for each period.
        uint96 cap;
        uint32 group;
        uint128 members;
    }

    struct Terms {
        /// @notice The terms apply from this second until the next terms do.
        uint40 from;
        /// @notice The highest prices for a GB, a GB-month, a million requests and a CPU hour, in INXT wei.
        uint128[4] pricesMax;
        Limit[] limits;
    }

    /// @notice Terms as they apply to one edge.
    struct Offer {
        uint40 from;
        uint96 cap;
        uint128[4] pricesMax;
    }

    struct Bill {
        address payer;
        /// @notice The first second of the use. The same terms must apply until `end`.
        uint40 start;
        /// @notice The first second after the use.
        uint40 end;
        /// @notice In INXT wei. A bill of 0 only collects what is still owed.
        uint96 amount;
    }

    /// @notice All that an edge needs to bill an account. Amounts are in INXT wei.
    struct Standing {
        uint40 paidUntil;
        uint96 owed;
        uint96 available;
        uint96 balance;
        uint96 leaving;
        uint40 withdrawableAt;
        /// @notice The newest is first.
        Offer[] offers;
        /// @notice For each name, the second from which the account pays for it; 0 if it does not.
        uint40[] acceptedFrom;
    }

    struct Debt {
        uint40 paidUntil;
        /// @notice The account could not pay these INXT wei yet.
        uint96 owed;
    }

    struct Acceptance {
        uint40 from;
        uint16 tenure;
    }

    /// @notice Use can be billed for this many periods.
    uint256 public constant PERIODS_MAX = 360;

    /// @notice Terms have at most this many limits, which bounds the gas of a bill.
    uint256 public constant LIMITS_MAX = 32;

    /// @notice The accounts that pay.
    PaymentAccounts public immutable accounts;

    /// @notice The edges that are paid.
    EdgeRegistry public immutable edges;

    /// @notice The names that owners accept.
    NameRecords public immutable names;

    /// @notice The contract that this one replaces; zero for none. Only its function `paidUntil` is called.
    EdgePayments public immutable predecessor;

    /// @notice Length of a period in seconds.
    uint40 public immutable period;

    /// @notice Share of every payment that is burned, in ten thousandths.
    uint256 public immutable burnedBips;

    bytes32 private constant _COLLECTOR = "collector";

    mapping(address payer => Terms[] history) private _terms;
    mapping(address payer => mapping(bytes32 node => Acceptance acceptance)) private _accepted;
    mapping(uint48 entry => mapping(bytes24 key => Debt debt)) private _debts;

    /// @notice An owner has set new terms.
    /// @param payer Owner of the account
    /// @param from When they take effect
    event TermsSet(address indexed payer, uint40 from);

    /// @notice An owner pays for a name.
    /// @param payer Owner of the account
    /// @param node The name
    /// @param from The first second that is paid
    event NameAccepted(address indexed payer, bytes32 indexed node, uint40 from);

    /// @notice An edge has billed an account.
    /// @param entry Number of the edge's entry
    /// @param payer Owner of the account
    /// @param start First second of the use
    /// @param end First second after it
    /// @param amount The bill, in INXT wei
    /// @param received What the edge got for this bill and earlier ones, in INXT wei
    event Billed(
        uint48 indexed entry, address indexed payer, uint40 start, uint40 end, uint96 amount, uint256 received
    );

    /// @notice The burned share must be less than a whole.
    /// @param burnedBips As given
    error BurnedShareInvalid(uint256 burnedBips);

    /// @notice The terms have too many limits.
    /// @param count As given
    /// @param countMax The bound
    error LimitsExceeded(uint256 count, uint256 countMax);

    /// @notice Only the owner of a name can accept it.
    /// @param node The name
    /// @param owner Its owner
    /// @param caller The caller
    error NameOwnerMismatch(bytes32 node, address owner, address caller);

    /// @notice Only the owner and the operator key of an edge can bill for it.
    /// @param peerKey The edge
    /// @param owner The owner
    /// @param caller The caller
    error EdgeWriterMismatch(bytes32 peerKey, address owner, address caller);

    /// @notice This contract does not hold the power to collect, or its predecessor still does.
    error PaymentsClosed();

    /// @notice The span has not ended, or part of it was billed.
    /// @param payer Owner of the account
    /// @param start As given
    /// @param end As given
    /// @param paidUntil The end of the last bill
    error BillSpanInvalid(address payer, uint40 start, uint40 end, uint40 paidUntil);

    /// @notice The owner does not allow this edge so much for the span.
    /// @param payer Owner of the account
    /// @param amount As given
    /// @param cap The sum of the caps, in INXT wei
    error BillAboveCap(address payer, uint96 amount, uint256 cap);

    /// @notice Fixes the contracts and the figures.
    /// @param accounts_ Must grant this contract the power COLLECTOR
    /// @param edges_ The edges
    /// @param names_ The names
    /// @param predecessor_ The contract that this one replaces; zero for none
    /// @param period_ That of `accounts_`
    /// @param burnedBips_ Share of every payment that is burned, in ten thousandths
    constructor(
        PaymentAccounts accounts_,
        EdgeRegistry edges_,
        NameRecords names_,
        EdgePayments predecessor_,
        uint40 period_,
        uint256 burnedBips_
    ) {
        if (burnedBips_ >= 10_000) revert BurnedShareInvalid(burnedBips_);
        (accounts, edges, names) = (accounts_, edges_, names_);
        (predecessor, period, burnedBips) = (predecessor_, period_, burnedBips_);
    }

    /// @notice Sets the caller's terms from the next period on. Earlier periods keep their terms.
    /// @param since 0, or an earlier second from which the first terms of an account apply
    /// @param pricesMax As in `Terms`
    /// @param limits The first limit that contains an edge applies to it; other edges can bill nothing
    function setTerms(uint40 since, uint128[4] calldata pricesMax, Limit[] calldata limits) external {
        if (limits.length > LIMITS_MAX) revert LimitsExceeded(limits.length, LIMITS_MAX);
        Terms[] storage history = _terms[msg.sender];
        uint40 from = _startOf(history.length == 0 ? since : 0);
        // Each period has one set of terms, so the history that a bill searches is bounded.
        if (history.length != 0 && history[history.length - 1].from == from) history.pop();
        Terms storage terms = history.push();
        terms.from = from;
        terms.pricesMax = pricesMax;
        for (uint256 i = 0; i < limits.length; ++i) {
            terms.limits.push(limits[i]);
        }
        emit TermsSet(msg.sender, from);
    }

    /// @notice The caller pays for this name from the next period on, until it changes hands.
    /// @param since 0, or an earlier second from which the caller pays
    /// @param node A name of the caller
    function acceptName(uint40 since, bytes32 node) external {
        (address owner, uint16 tenure) = names.tenure(node);
        if (owner != msg.sender) revert NameOwnerMismatch(node, owner, msg.sender);
        if (_acceptedFrom(msg.sender, node) != 0) return;
        uint40 from = _startOf(since);
        _accepted[msg.sender][node] = Acceptance(from, tenure);
        emit NameAccepted(msg.sender, node, from);
    }

    /// @notice Bills accounts, and pays the payout address of the edge. What an account cannot pay now stays owed.
    /// @param peerKey The edge, which may have left as long as its stake is not withdrawn
    /// @param owner The owner of its entry
    /// @param bills The bills of one account must be in the order of their spans
    /// @return received What the edge got, in INXT wei
    function claim(bytes32 peerKey, address owner, Bill[] calldata bills) external returns (uint256 received) {
        EdgeRegistry.Edge memory edge = edges.edge(peerKey, owner);
        bool isPayee = edge.entry != 0 && (msg.sender == owner || msg.sender == edge.operatorKey);
        if (!isPayee) revert EdgeWriterMismatch(peerKey, owner, msg.sender);
        if (!isOpen()) revert PaymentsClosed();
        for (uint256 i = 0; i < bills.length; ++i) {
            received += _settle(edge.entry, edge.payout, bills[i]);
        }
    }

    /// @notice The newest terms of an account, which may not apply yet.
    /// @param payer Owner of the account
    /// @return terms All zero when there are none
    function termsOf(address payer) external view returns (Terms memory terms) {
        Terms[] storage history = _terms[payer];
        if (history.length != 0) terms = history[history.length - 1];
    }

    /// @notice What an edge may bill an account, and what the account can pay.
    /// @param entry Number of the edge's entry
    /// @param payer Owner of the account
    /// @param nodes Names of that owner
    /// @return result With the offers of all periods that can still be billed
    function standing(uint48 entry, address payer, bytes32[] calldata nodes)
        external
        view
        returns (Standing memory result)
    {
        PaymentAccounts.Account memory account = accounts.account(payer);
        result.paidUntil = _paidUntil(entry, payer, account);
        result.owed = _debts[entry][bytes20(payer)].owed;
        result.available = accounts.available(payer);
        (result.balance, result.leaving) = (account.balance, account.leaving);
        result.withdrawableAt = account.withdrawableAt;
        result.offers = _offers(entry, _terms[payer]);
        result.acceptedFrom = new uint40[](nodes.length);
        for (uint256 i = 0; i < nodes.length; ++i) {
            result.acceptedFrom[i] = _acceptedFrom(payer, nodes[i]);
        }
    }

    /// @notice Whether edges can bill now. Two contracts never collect at the same time.
    /// @return True if this contract holds the power to collect, and its predecessor does not
    function isOpen() public view returns (bool) {
        return accounts.holds(_COLLECTOR, address(this)) && !accounts.holds(_COLLECTOR, address(predecessor));
    }

    /// @notice The end of the last bill in this contract or its predecessors. A successor reads it.
    /// @param entry Number of the edge's entry
    /// @param key The address of the payer, followed by zeros; the first contract used the id of the approvers
    /// @return end Seconds since the epoch; 0 if there was no bill
    function paidUntil(uint48 entry, bytes24 key) public view returns (uint40 end) {
        end = _debts[entry][key].paidUntil;
        if (end != 0 || address(predecessor) == address(0)) return end;
        end = predecessor.paidUntil(entry, key);
        // The first contract accepted spans in the future.
        (, uint64 closedAt) = accounts.grants(_COLLECTOR, address(predecessor));
        if (closedAt != 0 && closedAt < end) end = uint40(closedAt);
    }

    function _settle(uint48 entry, address payout, Bill calldata bill) private returns (uint256 received) {
        PaymentAccounts.Account memory account = accounts.account(bill.payer);
        _requireAllowed(entry, bill, _paidUntil(entry, bill.payer, account));
        Debt storage debt = _debts[entry][bytes20(bill.payer)];
        uint96 owed = debt.owed + bill.amount;
        PaymentAccounts.Bill[] memory charges = new PaymentAccounts.Bill[](1);
        charges[0] = PaymentAccounts.Bill(bill.payer, uint96(Math.min(owed, accounts.available(bill.payer))));
        (debt.paidUntil, debt.owed) = (bill.end, owed - charges[0].amount);
        // PaymentAccounts asks for the account's present approvers. The terms have taken their place.
        PaymentAccounts.Approval memory approval =
            PaymentAccounts.Approval(account.approvers, account.approversFrom, account.approversFrom);
        received = accounts.charge(charges, approval, payout, burnedBips);
        emit Billed(entry, bill.payer, bill.start, bill.end, bill.amount, received);
    }

    function _requireAllowed(uint48 entry, Bill calldata bill, uint40 before) private view {
        if (bill.start < before || bill.end < bill.start || bill.end > block.timestamp) {
            revert BillSpanInvalid(bill.payer, bill.start, bill.end, before);
        }
        Terms[] storage history = _terms[bill.payer];
        uint256 count = _countUntil(history, bill.start);
        bool hasTerms = count != 0 && (count == history.length || history[count].from >= bill.end);
        uint256 cap = hasTerms && bill.start >= _oldest() ? _capOf(entry, history[count - 1]) : 0;
        cap = (cap * (bill.end - bill.start)) / period;
        if (bill.amount > cap) revert BillAboveCap(bill.payer, bill.amount, cap);
    }

    function _paidUntil(uint48 entry, address payer, PaymentAccounts.Account memory account)
        private
        view
        returns (uint40 end)
    {
        end = paidUntil(entry, bytes20(payer));
        if (end != 0 || account.approversFrom == 0) return end;
        return uint40(Math.max(paidUntil(entry, account.approvers), paidUntil(entry, account.formerApprovers)));
    }

    function _offers(uint48 entry, Terms[] storage history) private view returns (Offer[] memory offers) {
        uint256 ended = Math.max(1, _countUntil(history, _oldest())) - 1;
        offers = new Offer[](history.length - ended);
        for (uint256 i = 0; i < offers.length; ++i) {
            Terms storage terms = history[history.length - 1 - i];
            offers[i] = Offer(terms.from, _capOf(entry, terms), terms.pricesMax);
        }
    }

    /// @dev The number of terms that have taken effect at that second, by binary search.
    function _countUntil(Terms[] storage history, uint256 time) private view returns (uint256 low) {
        uint256 high = history.length;
        while (low < high) {
            uint256 middle = (low + high) / 2;
            if (history[middle].from > time) high = middle;
            else low = middle + 1;
        }
    }

    function _capOf(uint48 entry, Terms storage terms) private view returns (uint96) {
        uint256 count = terms.limits.length;
        for (uint256 i = 0; i < count; ++i) {
            Limit memory limit = terms.limits[i];
            if (limit.group == entry / 128 && (limit.members >> (entry % 128)) & 1 == 1) return limit.cap;
        }
        return 0;
    }

    /// @dev A seller still pays for the use before the sale. A name that returns to the seller is not accepted.
    function _acceptedFrom(address payer, bytes32 node) private view returns (uint40) {
        Acceptance memory acceptance = _accepted[payer][node];
        (address owner, uint16 tenure) = names.tenure(node);
        bool isSold = owner != payer && tenure == uint256(acceptance.tenure) + 1;
        return tenure == acceptance.tenure || isSold ? acceptance.from : 0;
    }

    function _startOf(uint40 since) private view returns (uint40) {
        uint40 next = uint40((block.timestamp / period + 1) * period);
        return since != 0 && since < next ? since : next;
    }

    function _oldest() private view returns (uint256) {
        return block.timestamp - PERIODS_MAX * period;
    }
}
