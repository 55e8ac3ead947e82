using System.Reflection;

namespace DaprDynamo.TestKit.Fakes;

/// <summary>Implements an interface, as a mocking library does, with those public methods of an object that have the same names.</summary>
public class PartialMock : DispatchProxy
{
    private object _target = new();

    public static T Of<T>(object target)
        where T : class
    {
        var mock = Create<T, PartialMock>();
        ((PartialMock)(object)mock)._target = target;
        return mock;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var own = _target.GetType().GetMethod(targetMethod!.Name) ?? throw new NotSupportedException($"{targetMethod.Name} is not mocked.");
        var method = own.IsGenericMethod ? own.MakeGenericMethod(targetMethod.GetGenericArguments()) : own;
        return method.Invoke(_target, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
    }
}
