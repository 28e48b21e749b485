// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {EdgePayments} from "../contracts/EdgePayments.sol";
import {Invariants, World} from "./Invariants.sol";
import {Network} from "./Network.sol";

/// @notice Three people with accounts and an edge each, and where all their INXT is.
contract PaymentWorld is World {
    struct Model {
        uint256 balance;
        uint256 leaving;
        uint256 withdrawableAt;
        /// @dev Most that edges could have taken so far, and what they took.
        uint256 granted;
        uint256 taken;
        uint256 dailyMax;
        uint256 grantedAt;
    }

    uint256 private constant SUPPLY = 6_000_000e18;
    uint96 private constant CAP = 50_000e18;
    mapping(address payer => Model) private _models;
    mapping(uint256 which => mapping(address payer => uint40 end)) private _paidUntil;
    uint256 private _burned;
    /// @dev What all edges have billed, and have not been paid yet.
    uint256 private _owed;

    function setUp() public override {
        super.setUp();
        // Everybody allows the entries 1 and 2, and nobody the entry 3.
        EdgePayments.Limit[] memory limits = new EdgePayments.Limit[](1);
        limits[0] = EdgePayments.Limit(CAP, 0, 6);
        for (uint256 i = 0; i < 3; ++i) {
            _enter(bytes32(i + 1), _person(i), _person(i));
            vm.prank(_person(i));
            payments.setTerms(uint40(START), [uint128(0), 0, 0, 0], limits);
        }
    }

    function deposit(uint256 who, uint256 payer, uint256 amount) external {
        amount = _between(amount, 0, 1_000_000e18);
        bool accepted = token.balanceOf(_person(who)) >= amount;
        vm.prank(_person(who));
        _expect(accepted);
        accounts.deposit(_person(payer), uint96(amount));
        if (accepted) _models[_person(payer)].balance += amount;
    }

    function setDailyMax(uint256 who, uint256 dailyMax) external {
        Model storage model = _models[_person(who)];
        dailyMax = _between(dailyMax, 0, 100_000e18);
        _grant(model);
        model.granted += dailyMax;
        model.dailyMax = dailyMax;
        vm.prank(_person(who));
        accounts.setDailyMax(uint96(dailyMax));
    }

    function announce(uint256 who, uint256 amount) external {
        Model storage model = _models[_person(who)];
        amount = _between(amount, 0, 1_000_000e18);
        vm.prank(_person(who));
        accounts.announceWithdrawal(uint96(amount));
        (model.leaving, model.withdrawableAt) = (amount, amount == 0 ? 0 : block.timestamp + WITHDRAWAL);
    }

    function withdraw(uint256 who) external {
        Model storage model = _models[_person(who)];
        bool accepted = model.withdrawableAt != 0 && block.timestamp >= model.withdrawableAt;
        uint256 before = token.balanceOf(_person(who));
        vm.prank(_person(who));
        _expect(accepted);
        accounts.withdraw();
        if (!accepted) return;
        uint256 amount = model.leaving < model.balance ? model.leaving : model.balance;
        vm.assertEq(token.balanceOf(_person(who)) - before, amount, "what was announced, once");
        (model.balance, model.leaving, model.withdrawableAt) = (model.balance - amount, 0, 0);
    }

    /// @notice An edge bills an account, which may be its owner's, for a span that may overlap the last one.
    function claim(uint256 which, uint256 payer, uint256 amount, uint256 start) external {
        which %= 3;
        EdgePayments.Bill[] memory bills = new EdgePayments.Bill[](1);
        bills[0].payer = _person(payer);
        bills[0].start = uint40(_between(start, START, block.timestamp));
        bills[0].end = uint40(block.timestamp);
        bills[0].amount = uint96(_between(amount, 0, 200_000e18));
        bool accepted = _isAllowed(which, bills[0]);
        uint256 before = token.balanceOf(_person(which));
        vm.prank(_person(which));
        _expect(accepted);
        payments.claim(bytes32(which + 1), _person(which), bills);
        if (!accepted) return;
        _paidUntil[which][_person(payer)] = bills[0].end;
        uint256 paid = token.balanceOf(_person(which)) - before;
        uint256 taken = _take(_person(payer));
        vm.assertEq(paid, taken - (taken * 500) / 10_000, "all but the burned share");
        _burned += taken - paid;
        _owed = _owed + bills[0].amount - taken;
    }

    function check() external view {
        uint256 held = 0;
        uint256 outside = 3 * uint256(STAKE_MIN);
        uint256 owed = 0;
        for (uint256 i = 0; i < 3; ++i) {
            Model storage model = _models[_person(i)];
            vm.assertEq(accounts.account(_person(i)).balance, model.balance);
            vm.assertTrue(model.taken <= _granted(model), "edges never take more than the owner allows");
            held += model.balance;
            outside += token.balanceOf(_person(i));
            for (uint48 entry = 1; entry <= 3; ++entry) {
                owed += payments.standing(entry, _person(i), new bytes32[](0)).owed;
            }
        }
        vm.assertEq(owed, _owed, "every bill is paid or owed");
        vm.assertEq(token.balanceOf(address(accounts)), held + _burned, "balances and what was burned");
        vm.assertEq(outside + held + _burned, SUPPLY, "nothing is lost or made");
    }

    function _isAllowed(uint256 which, EdgePayments.Bill memory bill) private view returns (bool) {
        bool hasCap = which < 2 && bill.start + 90 days >= block.timestamp;
        uint256 cap = hasCap ? (uint256(CAP) * (bill.end - bill.start)) / PERIOD : 0;
        return bill.start >= _paidUntil[which][bill.payer] && bill.amount <= cap;
    }

    /// @dev What the last claim took of an account, by its balance.
    function _take(address payer) private returns (uint256 taken) {
        Model storage model = _models[payer];
        uint256 balance = accounts.account(payer).balance;
        taken = model.balance - balance;
        (model.balance, model.taken) = (balance, model.taken + taken);
    }

    function _grant(Model storage model) private {
        (model.granted, model.grantedAt) = (_granted(model), block.timestamp);
    }

    function _granted(Model storage model) private view returns (uint256) {
        return model.granted + (model.dailyMax * (block.timestamp - model.grantedAt)) / 1 days;
    }
}

/// @notice Deposits leave the contract in two ways only, each once, after any sequence of actions.
contract PaymentInvariantsTest is Invariants {
    PaymentWorld private world;

    function setUp() public {
        world = new PaymentWorld();
        world.setUp();
    }

    function invariant_no_money_leaves_twice() public view {
        world.check();
    }

    function _world() internal view override returns (Network) {
        return world;
    }

    function _actions() internal pure override returns (bytes4[] memory actions) {
        actions = new bytes4[](6);
        actions[0] = PaymentWorld.deposit.selector;
        actions[1] = PaymentWorld.setDailyMax.selector;
        actions[2] = PaymentWorld.announce.selector;
        actions[3] = PaymentWorld.withdraw.selector;
        actions[4] = PaymentWorld.claim.selector;
        actions[5] = World.wait.selector;
    }
}
