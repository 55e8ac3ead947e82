using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Finds in a getter's intermediate language which fields it uses, directly or through other methods of its type. Only that distinguishes
/// a computed property from one that exposes a private field.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming keeps all that a remaining method body refers to.")]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A method that was trimmed is never called.")]
internal static class GetterFields
{
    private const int TwoBytePrefix = 0xFE;

    private static readonly Dictionary<short, OperandType> OperandsByOpCode = typeof(OpCodes).GetFields()
        .Select(static field => field.GetValue(null)).OfType<OpCode>()
        .ToDictionary(static code => code.Value, static code => code.OperandType);

    /// <returns>The names of the fields; null if the code is unavailable, as under native AOT.</returns>
    internal static HashSet<string>? Find(ICustomAttributeProvider? member, Type owner)
    {
        if (member is not PropertyInfo { GetMethod: { } getter } || !RuntimeFeature.IsDynamicCodeSupported)
        {
            return null;
        }

        HashSet<MemberInfo> reached = [];
        Visit(getter, owner, reached);
        return [.. reached.OfType<FieldInfo>().Where(field => IsOfOwner(field, owner)).Select(static field => field.Name)];
    }

    private static bool IsOfOwner(MemberInfo member, Type owner) => member.DeclaringType?.IsAssignableFrom(owner) == true;

    private static void Visit(MemberInfo member, Type owner, HashSet<MemberInfo> reached)
    {
        var isNew = reached.Add(member);
        if (!isNew || member is not MethodBase method)
        {
            return;
        }

        foreach (var next in MethodsBehind(method, owner).SelectMany(ReferencesOf))
        {
            Visit(next, owner, reached);
        }
    }

    /// <summary>A call may run an override. The compiler moves the code of iterators and lambdas into types of their own.</summary>
    private static IEnumerable<MethodBase> MethodsBehind(MethodBase called, Type owner)
    {
        if (called.DeclaringType is { IsNested: true } nested && nested.IsDefined(typeof(CompilerGeneratedAttribute)))
        {
            return called.IsConstructor ? MethodsOf(nested) : [called];
        }

        return IsOfOwner(called, owner) ? TypeMembers.AncestorsOf(owner).SelectMany(MethodsOf).Where(one => one.Name == called.Name) : [];
    }

    private static MethodInfo[] MethodsOf(Type type) => type.GetMethods(TypeMembers.Declared);

    private static IEnumerable<MemberInfo> ReferencesOf(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var offset = 0; offset < code.Length;)
        {
            var isLong = code[offset] == TwoBytePrefix;
            var operand = OperandsByOpCode[isLong ? BinaryPrimitives.ReadInt16BigEndian(code.AsSpan(offset)) : code[offset]];
            offset += isLong ? 2 : 1;
            if (operand is OperandType.InlineField or OperandType.InlineMethod)
            {
                var token = BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(offset));
                yield return method.Module.ResolveMember(token, method.DeclaringType!.GetGenericArguments(), methodArguments)!;
            }

            offset += SizeOf(operand, code.AsSpan(offset));
        }
    }

    private static int SizeOf(OperandType operand, ReadOnlySpan<byte> code) => operand switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => sizeof(byte),
        OperandType.InlineVar => sizeof(short),
        OperandType.InlineI8 or OperandType.InlineR => sizeof(long),
        OperandType.InlineSwitch => sizeof(int) * (1 + BinaryPrimitives.ReadInt32LittleEndian(code)),
        _ => sizeof(int),
    };
}
