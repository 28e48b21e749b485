// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuardTransient} from "@openzeppelin/contracts/utils/ReentrancyGuardTransient.sol";
import {InxtSpender} from "./InxtSpender.sol";
import {Powers} from "./Powers.sol";

/// @title What owners of sites paid ahead, and how much of it edges may take.
/// @author The INXT authors
/// @notice Permanent. One deposit serves all edges and all services. Its owner is offline while readers come, so rules
/// take the place of a signature for each payment: a maximum for each day, and a withdrawal that is announced, so that
/// edges can collect first what they have earned. The holders of the power COLLECTOR check the bills.
/// @dev INXT held here = all balances + what was burned. Burned INXT stays here, and nobody can take it. Only the first
/// collector asked for the signatures of approvers. They remain, so that all networks have the same interface.
contract PaymentAccounts is InxtSpender, Powers, ReentrancyGuardTransient {
    using SafeERC20 for IERC20;

    // Each group of fields that change together is one slot.
    // solhint-disable-next-line gas-struct-packing
    struct Account {
        /// @notice In INXT wei, with what is announced for withdrawal.
        uint96 balance;
        /// @notice What edges may take at `accruedAt`, in INXT wei. It grows by `dailyMax` a day.
        uint96 allowance;
        uint40 accruedAt;
        /// @notice Number of changes of this account.
        uint24 sequence;
        /// @notice Most that all edges together may take a day, in INXT wei.
        uint96 dailyMax;
        /// @notice What is announced for withdrawal, in INXT wei.
        uint96 leaving;
        uint40 withdrawableAt;
        /// @notice Who must sign bills for use since `approversFrom`.
        bytes24 approvers;
        uint40 approversFrom;
        /// @notice Who must sign bills for use from `formerFrom` to `approversFrom`.
        bytes24 formerApprovers;
        uint40 formerFrom;
    }

    /// @notice `needed` of the `keys` must sign.
    struct Approvers {
        uint8 needed;
        /// @notice In ascending order.
        address[] keys;
    }

    struct Bill {
        address payer;
        /// @notice In INXT wei.
        uint96 amount;
    }

    /// @notice What a collector has checked.
    struct Approval {
        /// @notice Who signed, as `approversId` computes it.
        bytes24 approvers;
        /// @notice First second of the use that is paid.
        uint40 start;
        /// @notice First second after it.
        uint40 end;
    }

    /// @notice The power to charge accounts within their rules.
    bytes32 public constant COLLECTOR = "collector";

    /// @notice Ten thousandths in a whole.
    uint256 public constant BIPS = 10_000;

    /// @notice Largest number of approvers.
    uint256 public constant APPROVERS_MAX = 7;

    /// @notice What edges did not take within this many days stays with the owner.
    uint256 public constant ALLOWANCE_DAYS = 30;

    /// @notice Time between the announcement of a withdrawal and its payment, in seconds.
    uint40 public immutable withdrawalTerm;

    /// @notice Length of the periods for which edges report their use, in seconds. Each has one set of approvers.
    uint40 public immutable period;

    mapping(address payer => Account account) private _accounts;
    mapping(bytes24 id => Approvers approvers) private _approvers;

    /// @notice INXT was added to an account.
    /// @param payer Owner of the account
    /// @param amount In INXT wei
    /// @param sequence Number of this change of the account
    event Deposited(address indexed payer, uint96 amount, uint24 sequence);

    /// @notice The maximum for a day has changed.
    /// @param payer Owner of the account
    /// @param dailyMax In INXT wei
    /// @param sequence Number of this change of the account
    event DailyMaxChanged(address indexed payer, uint96 dailyMax, uint24 sequence);

    /// @notice Other approvers sign the bills from now on.
    /// @param payer Owner of the account
    /// @param approvers As `approversId` computes it
    /// @param sequence Number of this change of the account
    event ApproversChanged(address indexed payer, bytes24 approvers, uint24 sequence);

    /// @notice A withdrawal was announced, or called off with an amount of 0.
    /// @param payer Owner of the account
    /// @param amount In INXT wei
    /// @param withdrawableAt When it may be taken, in seconds since the epoch
    /// @param sequence Number of this change of the account
    event WithdrawalAnnounced(address indexed payer, uint96 amount, uint40 withdrawableAt, uint24 sequence);

    /// @notice INXT was returned to its owner.
    /// @param payer Owner of the account
    /// @param amount In INXT wei
    /// @param sequence Number of this change of the account
    event Withdrawn(address indexed payer, uint96 amount, uint24 sequence);

    /// @notice An account paid a bill.
    /// @param payer Owner of the account
    /// @param to The receiver
    /// @param amount What was taken, in INXT wei
    /// @param unpaid What balance or allowance did not cover, in INXT wei
    /// @param sequence Number of this change of the account
    event Charged(address indexed payer, address indexed to, uint96 amount, uint96 unpaid, uint24 sequence);

    /// @notice A period has at least one second.
    error PeriodZero();

    /// @notice There must be 1 to 7 keys in ascending order, and as many signatures at most.
    /// @param needed As given
    error ApproversInvalid(uint8 needed);

    /// @notice Approvers can be replaced once in a withdrawal term, so that edges can collect with the former ones.
    /// @param changeableAt When they can be replaced
    error ApproversRecent(uint256 changeableAt);

    /// @notice The approvers do not sign for the account, or did not at that time.
    /// @param payer Owner of the account
    /// @param approvers As given
    error ApproversMismatch(address payer, bytes24 approvers);

    /// @notice No withdrawal is due.
    /// @param payer Owner of the account
    /// @param withdrawableAt When one is due; 0 if none was announced
    error WithdrawalNotDue(address payer, uint40 withdrawableAt);

    /// @notice Fixes the term, and the first collector and governor.
    /// @param token_ INXT
    /// @param governor Announces changes from the start
    /// @param collector Charges accounts from the start; its address may be computed before it is deployed
    /// @param withdrawalTerm_ Time between the announcement of a withdrawal and its payment, in seconds
    /// @param period_ Length of the periods for which edges report their use, in seconds
    constructor(IERC20 token_, address governor, address collector, uint40 withdrawalTerm_, uint40 period_)
        InxtSpender(token_)
        Powers(withdrawalTerm_, governor)
    {
        if (period_ == 0) revert PeriodZero();
        (withdrawalTerm, period) = (withdrawalTerm_, period_);
        _grantNow(COLLECTOR, collector);
    }

    /// @notice Adds INXT of the caller to any account.
    /// @param payer Owner of the account
    /// @param amount In INXT wei
    function deposit(address payer, uint96 amount) external nonReentrant {
        Account storage account_ = _accounts[payer];
        account_.balance += amount;
        emit Deposited(payer, amount, _count(account_));
        token.safeTransferFrom(msg.sender, address(this), amount);
    }

    /// @notice Sets the most that edges may take of the caller's account a day. What they may take already stays, and
    /// the amount of one day is there at once.
    /// @param dailyMax In INXT wei
    function setDailyMax(uint96 dailyMax) external {
        Account storage account_ = _accounts[msg.sender];
        uint96 accrued = _accrued(account_);
        (account_.allowance, account_.accruedAt) =
            (accrued > dailyMax ? accrued : dailyMax, uint40(block.timestamp));
        account_.dailyMax = dailyMax;
        emit DailyMaxChanged(msg.sender, dailyMax, _count(account_));
    }

    /// @notice Names who signs the bills of the caller's account, from the present period on.
    /// @param approvers The keys, and how many of them must sign
    function setApprovers(Approvers calldata approvers) external {
        Account storage account_ = _accounts[msg.sender];
        uint256 changeableAt = account_.approversFrom + withdrawalTerm;
        if (account_.approversFrom != 0 && block.timestamp < changeableAt) revert ApproversRecent(changeableAt);
        _requireApprovers(approvers);
        bytes24 id = approversId(approvers);
        if (_approvers[id].needed == 0) _approvers[id] = approvers;
        (account_.formerApprovers, account_.formerFrom) = (account_.approvers, account_.approversFrom);
        uint40 now_ = uint40(block.timestamp);
        (account_.approvers, account_.approversFrom) = (id, now_ - (now_ % period));
        emit ApproversChanged(msg.sender, id, _count(account_));
    }

    /// @notice Announces a withdrawal from the caller's account. Until it is paid, edges may still take the amount.
    /// @param amount In INXT wei; it replaces an amount that was announced before, and 0 calls it off
    function announceWithdrawal(uint96 amount) external {
        Account storage account_ = _accounts[msg.sender];
        uint40 withdrawableAt = amount == 0 ? 0 : uint40(block.timestamp) + withdrawalTerm;
        (account_.leaving, account_.withdrawableAt) = (amount, withdrawableAt);
        emit WithdrawalAnnounced(msg.sender, amount, withdrawableAt, _count(account_));
    }

    /// @notice Pays the announced withdrawal to the caller, or what is left of the balance.
    /// @return amount In INXT wei
    function withdraw() external nonReentrant returns (uint96 amount) {
        Account storage account_ = _accounts[msg.sender];
        uint40 withdrawableAt = account_.withdrawableAt;
        if (withdrawableAt == 0 || block.timestamp < withdrawableAt) {
            revert WithdrawalNotDue(msg.sender, withdrawableAt);
        }
        amount = _least(account_.leaving, account_.balance);
        account_.balance -= amount;
        (account_.leaving, account_.withdrawableAt) = (0, 0);
        emit Withdrawn(msg.sender, amount, _count(account_));
        token.safeTransfer(msg.sender, amount);
    }

    /// @notice Takes what accounts owe, as far as their rules and balances allow. Only for collectors.
    /// @param bills One for each account
    /// @param approval Who signed them, and the time of the use
    /// @param to The receiver
    /// @param burnedBips Share that is burned, in ten thousandths
    /// @return paid What the receiver got, in INXT wei
    function charge(Bill[] calldata bills, Approval calldata approval, address to, uint256 burnedBips)
        external
        nonReentrant
        returns (uint256 paid)
    {
        _requirePower(COLLECTOR);
        uint256 taken = 0;
        for (uint256 i = 0; i < bills.length; ++i) {
            taken += _charge(bills[i], approval, to);
        }
        paid = taken - (taken * burnedBips) / BIPS;
        token.safeTransfer(to, paid);
    }

    /// @notice An account as it is stored. Its allowance is that of `accruedAt`.
    /// @param payer Owner of the account
    /// @return All zero when there is none
    function account(address payer) external view returns (Account memory) {
        return _accounts[payer];
    }

    /// @notice What edges could take now.
    /// @param payer Owner of the account
    /// @return In INXT wei
    function available(address payer) external view returns (uint96) {
        Account storage account_ = _accounts[payer];
        return _least(_accrued(account_), account_.balance);
    }

    /// @notice The approvers with an id.
    /// @param id As `approversId` computes it
    /// @return None when nobody has named them
    function approversOf(bytes24 id) external view returns (Approvers memory) {
        return _approvers[id];
    }

    /// @notice Identifies approvers.
    /// @param approvers The keys, and how many of them must sign
    /// @return The first 24 bytes of a hash of both
    function approversId(Approvers calldata approvers) public pure returns (bytes24) {
        return bytes24(keccak256(abi.encodePacked(approvers.needed, approvers.keys)));
    }

    function _charge(Bill calldata bill, Approval calldata approval, address to) private returns (uint96 taken) {
        Account storage account_ = _accounts[bill.payer];
        _requireApproval(account_, bill.payer, approval);
        uint96 allowance = _accrued(account_);
        taken = _least(bill.amount, _least(allowance, account_.balance));
        account_.balance -= taken;
        (account_.allowance, account_.accruedAt) = (allowance - taken, uint40(block.timestamp));
        emit Charged(bill.payer, to, taken, bill.amount - taken, _count(account_));
    }

    /// @dev At most the amount of ALLOWANCE_DAYS, unless more was there before `dailyMax` was lowered.
    function _accrued(Account storage account_) private view returns (uint96) {
        (uint256 allowance, uint256 dailyMax) = (account_.allowance, account_.dailyMax);
        uint256 most = dailyMax * ALLOWANCE_DAYS;
        if (allowance >= most) return uint96(allowance);
        uint256 accrued = allowance + (dailyMax * (block.timestamp - account_.accruedAt)) / 1 days;
        if (accrued > most) accrued = most;
        return accrued > type(uint96).max ? type(uint96).max : uint96(accrued);
    }

    /// @dev The count wraps, because anybody can raise it with deposits of 0.
    function _count(Account storage account_) private returns (uint24) {
        unchecked {
            return ++account_.sequence;
        }
    }

    function _requireApproval(Account storage account_, address payer, Approval calldata approval) private view {
        uint40 from = account_.approversFrom;
        bool isPresent = account_.approvers == approval.approvers && approval.start >= from;
        if (isPresent) return;
        bool isFormer = account_.formerApprovers == approval.approvers && approval.end <= from
            && approval.start >= account_.formerFrom;
        if (!isFormer) revert ApproversMismatch(payer, approval.approvers);
    }

    function _requireApprovers(Approvers calldata approvers) private pure {
        (uint8 needed, uint256 count) = (approvers.needed, approvers.keys.length);
        bool isValid = needed != 0 && needed <= count && count <= APPROVERS_MAX;
        address before = address(0);
        for (uint256 i = 0; isValid && i < count; ++i) {
            isValid = approvers.keys[i] > before;
            before = approvers.keys[i];
        }
        if (!isValid) revert ApproversInvalid(needed);
    }

    function _least(uint96 a, uint96 b) private pure returns (uint96) {
        return a < b ? a : b;
    }
}
